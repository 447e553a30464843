-- What a holder asks of the cells of strong state: trims, copies and housekeeping. Each step is bounded, since appends wait for it.

-- The caller has read the entries up to _reach, and worked out what they add up to. Null if the log is no longer as it was read.
CREATE FUNCTION aa.trim_log(
    _holder aa.holder_data, _up_to bigint, _installs bigint, _base bigint, _was_format_two boolean, _reach bigint, _reach_epoch bigint,
    _is_format_two boolean, _lineage text, _cells aa.cell_data[], _batches aa.batch_data[]) RETURNS aa.reply_data LANGUAGE plpgsql AS $$
DECLARE
    l aa.log := aa.hold(_holder, false);
    head aa.cell_head;
BEGIN
    IF NOT aa.is_held(l, _holder) THEN RETURN aa.refuse(l, _holder); END IF;
    SELECT * INTO head FROM aa.cell_head WHERE grp = l.grp;
    IF least(_up_to, l.trimmable) <= l.base OR l.is_receiving OR head.merging <> '' THEN RETURN aa.reply(l, 'Accepted', l.base); END IF;
    IF _reach <= l.base
        OR (l.installs, l.base, head.is_format_two, aa.epoch_at(l, _reach)) <> (_installs, _base, _was_format_two, _reach_epoch) THEN
        RETURN NULL;
    END IF;
    PERFORM aa.fold_cell(l.grp, head.generation, c) FROM unnest(_cells) c;
    PERFORM aa.put_batch(l.grp, head.generation, b) FROM unnest(_batches) b;
    IF (head.is_format_two, head.lineage) <> (_is_format_two, _lineage) THEN
        UPDATE aa.cell_head SET is_format_two = _is_format_two, lineage = _lineage WHERE grp = l.grp;
    END IF;
    DELETE FROM aa.entry WHERE grp = l.grp AND place > l.base AND place <= _reach;
    UPDATE aa.log SET base = _reach, base_epoch = _reach_epoch, trimmed_by = epoch WHERE grp = l.grp RETURNING * INTO l;
    RETURN aa.reply(l, 'Accepted', l.base);
END $$;

-- A copy in format 1 belongs to one attempt to join.
CREATE FUNCTION aa.receive_cells(_holder aa.holder_data, _attempt bigint, _cells aa.cell_data[]) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    gen text := _holder.epoch || '.' || _attempt;
BEGIN
    PERFORM FROM aa.log l WHERE grp = _holder.grp AND aa.is_held(l, _holder) AND attempt = _attempt AND is_receiving FOR NO KEY UPDATE;
    IF NOT FOUND THEN RETURN false; END IF;
    INSERT INTO aa.generation VALUES (_holder.grp, gen) ON CONFLICT DO NOTHING;
    PERFORM aa.fold_cell(_holder.grp, gen, c) FROM unnest(_cells) c;
    RETURN true;
END $$;

-- Begins a CellRequest: fences, and turns the group into format 2. Null if it is refused.
CREATE FUNCTION aa.hold_cells(_holder aa.holder_data, _makes boolean) RETURNS aa.cell_head LANGUAGE plpgsql AS $$
DECLARE
    l aa.log := aa.hold(_holder, _makes);
BEGIN
    IF NOT aa.is_held(l, _holder) THEN RETURN NULL; END IF;
    UPDATE aa.cell_head SET is_format_two = true, lineage = CASE WHEN l.base > 0 THEN format('#%s:%s,', l.base_epoch, l.base) ELSE '' END
    WHERE grp = l.grp AND NOT is_format_two;
    RETURN (SELECT h FROM aa.cell_head h WHERE grp = l.grp);
END $$;

CREATE FUNCTION aa.begin_copy(_holder aa.holder_data, _makes boolean, _attempt bigint, _is_full boolean, _since bigint, _term text)
RETURNS aa.standing_data LANGUAGE plpgsql AS $$
DECLARE
    head aa.cell_head := aa.hold_cells(_holder, _makes);
    gen text := _holder.epoch || '.' || _attempt;
BEGIN
    IF head.grp IS NULL OR head.merging <> '' OR (head.copy_epoch, head.copy_attempt) >= (_holder.epoch, _attempt) THEN RETURN NULL; END IF;
    INSERT INTO aa.generation VALUES (head.grp, gen) ON CONFLICT DO NOTHING;
    UPDATE aa.cell_head SET copy = gen, copy_epoch = _holder.epoch, copy_attempt = _attempt, copy_is_full = _is_full, copy_since = _since,
        copy_cursor = CASE WHEN _is_full THEN 0 ELSE _since END, copy_reach = _since, copy_term = _term
    WHERE grp = head.grp;
    RETURN aa.standing(_holder, false);
END $$;

CREATE FUNCTION aa.receive_changes(
    _holder aa.holder_data, _makes boolean, _copy text, _cursor bigint, _reach bigint, _term text, _cells aa.cell_data[],
    _batches aa.batch_data[]) RETURNS aa.standing_data LANGUAGE plpgsql AS $$
DECLARE
    head aa.cell_head := aa.hold_cells(_holder, _makes);
BEGIN
    IF head.copy IS DISTINCT FROM _copy OR _copy = '' THEN RETURN NULL; END IF;
    PERFORM aa.put_cell(head.grp, _copy, c) FROM unnest(_cells) c;
    PERFORM aa.put_batch(head.grp, _copy, b) FROM unnest(_batches) b;
    UPDATE aa.cell_head SET copy_cursor = greatest(copy_cursor, _cursor), copy_reach = greatest(copy_reach, _reach),
        copy_term = CASE WHEN _reach > copy_reach THEN _term ELSE copy_term END
    WHERE grp = head.grp;
    RETURN aa.standing(_holder, false);
END $$;

-- Takes a page out of a generation, and puts it into another unless that is null. Whether there was anything.
CREATE FUNCTION aa.drain(_grp integer, _generation text, _into text) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    c aa.cell_data;
    b aa.batch;
    moved integer := 0;
BEGIN
    FOREACH c IN ARRAY aa.list_cells(_grp, _generation, '00000000-0000-0000-0000-000000000000', 128, 1048576) LOOP
        IF _into IS NOT NULL THEN PERFORM aa.put_cell(_grp, _into, c); END IF;
        PERFORM aa.drop_cell(_grp, _generation, c.id, true);
        moved := moved + 1;
    END LOOP;
    FOR b IN SELECT * FROM aa.batch WHERE grp = _grp AND generation = _generation ORDER BY place DESC LIMIT 128 LOOP
        IF _into IS NOT NULL THEN PERFORM aa.put_batch(_grp, _into, (b.place, aa.records_of(_grp, _generation, b.keys))); END IF;
        moved := moved + aa.drop_batch(b);
        EXIT WHEN moved > 1000;
    END LOOP;
    RETURN moved > 0;
END $$;

-- Whether there may be more.
CREATE FUNCTION aa.expire_results(_head aa.cell_head, _up_to bigint) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    b aa.batch;
    dropped integer := 0;
BEGIN
    FOR b IN SELECT * FROM aa.batch
        WHERE grp = _head.grp AND generation = _head.generation AND newest BETWEEN 0 AND _up_to ORDER BY newest
    LOOP
        dropped := dropped + 1 + aa.drop_batch(b);
        IF dropped > 1000 THEN RETURN true; END IF;
    END LOOP;
    DELETE FROM aa.cell_result WHERE ctid = ANY (ARRAY(SELECT ctid FROM aa.cell_result
        WHERE grp = _head.grp AND generation = _head.generation AND stamp BETWEEN 0 AND _up_to ORDER BY stamp LIMIT 1000));
    RETURN FOUND;
END $$;

-- Whether there may be more. A deleted cell that still has results stays.
CREATE FUNCTION aa.forget_graves(_head aa.cell_head, _up_to bigint, _most integer) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    reach bigint := (SELECT base FROM aa.log WHERE grp = _head.grp);
    forgotten bigint;
BEGIN
    -- Each grave has a place of its own, so there can be too many only if there are so many places.
    IF reach - _up_to > _most THEN
        _up_to := greatest(_up_to, (SELECT place FROM aa.cell WHERE grp = _head.grp AND generation = _head.generation AND is_deleted
            ORDER BY place DESC OFFSET _most LIMIT 1));
    END IF;
    WITH gone AS (
        DELETE FROM aa.cell WHERE ctid = ANY (ARRAY(
            SELECT ctid FROM aa.cell c
            WHERE grp = _head.grp AND generation = _head.generation AND is_deleted AND place <= least(_up_to, reach)
                AND (SELECT 1 FROM aa.cell_result r WHERE (r.grp, r.generation, r.cell) = (c.grp, c.generation, c.id) LIMIT 1) IS NULL
            ORDER BY place LIMIT 256))
        RETURNING place)
    SELECT max(place) INTO forgotten FROM gone;
    UPDATE aa.cell_head SET horizon = forgotten WHERE grp = _head.grp AND horizon < forgotten;
    RETURN forgotten IS NOT NULL;
END $$;

CREATE FUNCTION aa.tidy(_holder aa.holder_data, _makes boolean, _expired bigint, _graves bigint, _most_graves integer)
RETURNS aa.standing_data LANGUAGE plpgsql AS $$
DECLARE
    head aa.cell_head := aa.hold_cells(_holder, _makes);
    has_more boolean := true;
BEGIN
    IF head.grp IS NULL THEN RETURN NULL; END IF;
    IF head.merging = '' THEN
        has_more := aa.expire_results(head, _expired);
        has_more := aa.forget_graves(head, _graves, _most_graves) OR has_more;
    ELSIF NOT aa.drain(head.grp, head.merging, head.generation) THEN
        UPDATE aa.cell_head SET merging = '' WHERE grp = head.grp;
    END IF;
    RETURN aa.standing(_holder, has_more);
END $$;

-- A generation that is not current, being received or being merged; null if there is none.
CREATE FUNCTION aa.leftover(_grp integer) RETURNS text LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT g.name FROM aa.generation g JOIN aa.log l USING (grp) JOIN aa.cell_head h USING (grp)
        WHERE grp = _grp AND g.name NOT IN (h.generation, h.copy, h.merging)
            AND NOT (l.is_receiving AND g.name = l.epoch || '.' || l.attempt)
        LIMIT 1);
END $$;

-- Whether there may be more.
CREATE FUNCTION aa.drop_leftovers(_grp integer) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    gen text := aa.leftover(_grp);
BEGIN
    IF gen IS NULL THEN RETURN false; END IF;
    PERFORM FROM aa.log WHERE grp = _grp FOR NO KEY UPDATE;
    gen := aa.leftover(_grp);
    IF NOT aa.drain(_grp, gen, NULL) THEN DELETE FROM aa.generation WHERE grp = _grp AND name = gen; END IF;
    RETURN true;
END $$;
