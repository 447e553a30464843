global using Basket = ActiveActive.Crdts.Fields<
    ActiveActive.Crdts.AddWinsSet<string, ActiveActive.Crdts.TextCodec>,
    ActiveActive.Crdts.Fields<
        ActiveActive.Crdts.TwoWayCounter, ActiveActive.Crdts.LastWriterWinsRegister<string, ActiveActive.Crdts.TextCodec>>>;
