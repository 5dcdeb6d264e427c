package com.example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.example.Orders.Order;
import io.raftlog.client.RaftlogClient;
import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import java.util.List;
import org.junit.jupiter.api.Test;

@RaftlogCluster // Starts three nodes, each in a process of its own.
class StarterTest {
    @Test
    void noOrderIsLostWithItsLeader(RaftlogClient client, ClusterControl cluster) {
        var orders = new Orders(client);
        var tea = new Order("ann", 2, "tea");
        var scone = new Order("bob", 1, "scone, with \"jam\"");

        orders.place(tea);
        cluster.killLeader(Orders.TOPIC, 0);
        orders.place(scone);

        assertEquals(List.of(tea, scone), orders.all());
    }
}
