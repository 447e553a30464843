-- Events between the sites: see IShippingTables and INoteTables.

CREATE TABLE aa.inbox (
    id text COLLATE "C" PRIMARY KEY, incarnation text NOT NULL DEFAULT '', hub text NOT NULL DEFAULT '',
    hub_offset bigint NOT NULL DEFAULT 0, chains text NOT NULL DEFAULT '', asked bigint NOT NULL DEFAULT 0,
    answered bigint NOT NULL DEFAULT 0, whole_under text NOT NULL DEFAULT '', owed bigint NOT NULL DEFAULT 0,
    told bigint NOT NULL DEFAULT 0, received text NOT NULL DEFAULT '', peer text
) WITH (fillfactor = 20);

CREATE TABLE aa.parked (partition integer, id bytea, content bytea NOT NULL, PRIMARY KEY (partition, id));

CREATE TABLE aa.replay (conflict bytea PRIMARY KEY, at bigint NOT NULL);

CREATE TABLE aa.register (kind text COLLATE "C", id uuid, name bytea NOT NULL, value bytea NOT NULL, PRIMARY KEY (kind, id));

CREATE TYPE aa.mark_data AS (key bytea, life text, dot bigint);
CREATE TYPE aa.shipped_data AS (partition integer, confirmed bigint, marks aa.mark_data[]);
CREATE TYPE aa.advance_data AS (id text, hub text, hub_offset bigint, chains text, shipped_under text[]);

-- Sorted by partition. A delta that has grown stays whole, and waits since its oldest write. Dots of two lives are not compared.
CREATE FUNCTION aa.mark_shipped(_incarnation text, _batch aa.shipped_data[]) RETURNS boolean[] LANGUAGE plpgsql AS $$
DECLARE
    s aa.shipped_data;
    m aa.mark_data;
    kept integer;
    are_clean boolean[] := '{}';
BEGIN
    PERFORM aa.require(_incarnation);
    FOREACH s IN ARRAY _batch LOOP
        -- Most marks end a delta, so the statement that locks the partition counts them as well.
        UPDATE aa.partition SET confirmed = greatest(confirmed, s.confirmed), dirty = dirty - cardinality(s.marks)
        WHERE number = s.partition;
        kept := 0;
        FOREACH m IN ARRAY s.marks LOOP
            DELETE FROM aa.outbox WHERE key = m.key AND life = m.life AND to_dot <= greatest(shipped, m.dot);
            IF FOUND THEN
                are_clean := array_append(are_clean, true);
                CONTINUE;
            END IF;
            kept := kept + 1;
            UPDATE aa.outbox SET shipped = greatest(shipped, m.dot), waits_since = since WHERE key = m.key AND life = m.life;
            IF NOT FOUND THEN PERFORM FROM aa.outbox WHERE key = m.key; END IF;
            are_clean := array_append(are_clean, NOT FOUND);
        END LOOP;
        IF kept > 0 THEN UPDATE aa.partition SET dirty = dirty + kept WHERE number = s.partition; END IF;
    END LOOP;
    RETURN are_clean;
END $$;

-- Sorted by id.
CREATE FUNCTION aa.advance_inboxes(_incarnation text, _batch aa.advance_data[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    a aa.advance_data;
BEGIN
    PERFORM aa.require(_incarnation);
    FOREACH a IN ARRAY _batch LOOP
        INSERT INTO aa.inbox AS i (id, incarnation, hub, hub_offset, chains) VALUES (a.id, _incarnation, a.hub, a.hub_offset, a.chains)
        ON CONFLICT (id) DO UPDATE SET incarnation = _incarnation, hub = a.hub, hub_offset = a.hub_offset, chains = a.chains,
            owed = i.owed + (i.peer <> ANY (a.shipped_under) IS TRUE)::integer
        WHERE i.incarnation <> _incarnation OR i.hub <> a.hub OR i.hub_offset <= a.hub_offset;
        IF NOT FOUND THEN UPDATE aa.inbox SET owed = owed + 1 WHERE id = a.id AND peer <> ANY (a.shipped_under); END IF;
    END LOOP;
END $$;

-- _note is an InboxNote. Answers how often state was asked for.
CREATE FUNCTION aa.note_inbox(_incarnation text, _id text, _note text, _number bigint, _text text) RETURNS bigint LANGUAGE plpgsql AS $$
BEGIN
    PERFORM aa.require(_incarnation);
    INSERT INTO aa.inbox (id) VALUES (_id) ON CONFLICT DO NOTHING;
    CASE _note
        WHEN 'Ask' THEN UPDATE aa.inbox SET asked = asked + 1 WHERE id = _id;
        WHEN 'Done' THEN UPDATE aa.inbox
            SET answered = _number, whole_under = _incarnation, received = coalesce(nullif(_text, ''), received)
            WHERE id = _id AND answered <= _number;
        WHEN 'Peer' THEN UPDATE aa.inbox SET peer = _text WHERE id = _id AND peer IS DISTINCT FROM _text;
        WHEN 'Owe' THEN UPDATE aa.inbox SET owed = owed + 1 WHERE id = _id AND peer <> _text;
        WHEN 'Told' THEN UPDATE aa.inbox SET told = _number WHERE id = _id AND told < _number;
    END CASE;
    RETURN (SELECT asked FROM aa.inbox WHERE id = _id);
END $$;

CREATE FUNCTION aa.park(_incarnation text, _partition integer, _id bytea, _content bytea, _most integer) RETURNS boolean
LANGUAGE plpgsql AS $$
BEGIN
    PERFORM aa.lock_partition(_partition, _incarnation);
    INSERT INTO aa.parked SELECT _partition, _id, _content WHERE (SELECT count(*) FROM aa.parked WHERE partition = _partition) < _most
    ON CONFLICT DO NOTHING;
    RETURN EXISTS (SELECT FROM aa.parked WHERE partition = _partition AND id = _id);
END $$;

CREATE FUNCTION aa.unpark(_incarnation text, _partition integer, _id bytea) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM aa.lock_partition(_partition, _incarnation);
    DELETE FROM aa.parked WHERE partition = _partition AND id = _id;
END $$;

CREATE FUNCTION aa.note_replay(_conflict bytea, _at bigint, _most integer) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO aa.replay VALUES (_conflict, _at) ON CONFLICT (conflict) DO UPDATE SET at = _at;
    DELETE FROM aa.replay WHERE conflict IN (SELECT conflict FROM aa.replay ORDER BY at DESC OFFSET _most);
END $$;
