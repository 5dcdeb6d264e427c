package io.raftlog.broker.metrics;

import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.access.Permission;
import io.raftlog.broker.listener.http.HttpPage;
import java.net.InetAddress;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MetricsAccessTest {
    @Test
    void aSeriesIsShownOnlyIfItsTopicAndItsGroupMayBeDescribed() {
        Set<Permission> allowed = Set.of(DESCRIBE.topic("orders"), DESCRIBE.group("a\"b\n"), DESCRIBE.group("shop"));
        String visible = """
                # TYPE lag gauge
                up 1
                lag{group="shop",topic="orders"} 1
                lag{group="a\\"b\\n",topic="orders"} 2
                """;
        String hidden = """
                lag{group="shop",topic="payroll"} 3
                lag{group="hr",topic="orders"} 4
                lag{group="shop\\",x=\\"",topic="orders"} 5
                """;

        HttpPage page = new MetricsAccess((caller, permission) -> allowed.contains(permission), caller -> false)
                .visibleTo(
                        Caller.anonymous(InetAddress.getLoopbackAddress(), "test"),
                        new HttpPage(200, "text/plain", visible + "raftlog_series_hidden{node=\"1\"} 0.0\n" + hidden));

        assertThat(page.body()).isEqualTo(visible + "raftlog_series_hidden{node=\"1\"} 1\n");
    }

    @Test
    void aCallerWhoMayBeRevokedGetsNoName() {
        String whole = """
                raftlog_series_hidden{node="1"} 0.0
                lag{group="shop",topic="orders"} 1
                size{topic="orders"} 2
                pressure{budget="groups",holder="User:a\\"b",node="1"} 0.9
                """;

        HttpPage page = new MetricsAccess((caller, permission) -> true, caller -> true)
                .visibleTo(
                        Caller.anonymous(InetAddress.getLoopbackAddress(), "test"),
                        new HttpPage(200, "text/plain", whole));

        assertThat(page.body()).isEqualTo("""
                raftlog_series_hidden{node="1"} 0.0
                pressure{budget="groups",holder="",node="1"} 0.9
                """);
    }
}
