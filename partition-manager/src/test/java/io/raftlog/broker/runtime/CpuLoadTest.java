package io.raftlog.broker.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.OperatingSystemMXBean;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CpuLoadTest {
    @ParameterizedTest
    @CsvSource({"1,0.3,true", "0.5,0.5,false", "1,0.01,false", "-1,-1,false"})
    void theCpusAreSaturatedOnlyIfThisProcessIsOneOfTheCauses(double all, double own, boolean saturated) {
        var system = (OperatingSystemMXBean) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {OperatingSystemMXBean.class},
                (proxy, method, arguments) -> method.getName().equals("getCpuLoad") ? all : own);
        var nanos = new AtomicLong();
        var load = new CpuLoad(system, nanos::get, Runnable::run);
        assertThat(load.isSaturated()).isFalse();

        nanos.addAndGet(Duration.ofSeconds(1).toNanos());

        assertThat(load.isSaturated()).isEqualTo(saturated);
    }
}
