<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftlog</groupId>
    <artifactId>raftlog-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>raftlog-release</artifactId>
  <packaging>pom</packaging>
  <name>raftlog release</name>
  <description>What is installed: archive, Debian package, container image, and the list of what is in them.</description>

  <properties>
    <!-- A distributor of the package sets this with -Ddeb.maintainer. The project has no mailbox. -->
    <deb.maintainer>The raftlog authors &lt;maintainers@raftlog.invalid&gt;</deb.maintainer>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.raftlog</groupId>
      <artifactId>raftlog-tools</artifactId>
      <type>pom</type>
    </dependency>
  </dependencies>

  <build>
    <finalName>raftlog-${project.version}</finalName>
    <plugins>
      <plugin>
        <artifactId>maven-assembly-plugin</artifactId>
        <executions>
          <execution>
            <id>archive</id>
            <phase>package</phase>
            <goals>
              <goal>single</goal>
            </goals>
            <configuration>
              <descriptors>
                <descriptor>src/assembly/tar.xml</descriptor>
              </descriptors>
              <appendAssemblyId>false</appendAssemblyId>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.vafer</groupId>
        <artifactId>jdeb</artifactId>
        <version>1.15</version>
        <executions>
          <execution>
            <id>deb</id>
            <phase>package</phase>
            <goals>
              <goal>jdeb</goal>
            </goals>
            <configuration>
              <deb>${project.build.directory}/raftlog_${project.version}_all.deb</deb>
              <controlDir>${project.basedir}/src/deb</controlDir>
              <changesEnabled>false</changesEnabled>
              <snapshotExpand>false</snapshotExpand>
              <skipPOMs>false</skipPOMs>
              <dataSet>
                <data>
                  <type>archive</type>
                  <src>${project.build.directory}/raftlog-${project.version}.tar.gz</src>
                  <excludes>*/conf/**,*/systemd/**</excludes>
                  <mapper>
                    <type>perm</type>
                    <strip>1</strip>
                    <prefix>/opt/raftlog</prefix>
                  </mapper>
                </data>
                <data>
                  <type>file</type>
                  <src>${project.basedir}/../target/dist/conf/server-jvm.options</src>
                  <dst>/etc/raftlog/server-jvm.options</dst>
                </data>
                <data>
                  <type>file</type>
                  <src>${project.basedir}/src/systemd/raftlog.service</src>
                  <dst>/lib/systemd/system/raftlog.service</dst>
                </data>
                <data>
                  <type>file</type>
                  <src>${project.basedir}/src/deb-files/default</src>
                  <dst>/etc/default/raftlog</dst>
                </data>
                <data>
                  <type>file</type>
                  <src>${project.basedir}/src/deb-files/completion</src>
                  <dst>/usr/share/bash-completion/completions/raftlog</dst>
                </data>
                <data>
                  <type>file</type>
                  <src>${project.basedir}/src/deb-files/copyright</src>
                  <dst>/usr/share/doc/raftlog/copyright</dst>
                </data>
                <data>
                  <!-- The configuration lives in /etc, where an upgrade keeps an administrator's changes. -->
                  <type>link</type>
                  <linkName>/opt/raftlog/conf</linkName>
                  <linkTarget>/etc/raftlog</linkTarget>
                  <symlink>true</symlink>
                </data>
                <data>
                  <type>link</type>
                  <linkName>/usr/bin/raftlog</linkName>
                  <linkTarget>/opt/raftlog/bin/raftlog</linkTarget>
                  <symlink>true</symlink>
                </data>
              </dataSet>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.cyclonedx</groupId>
        <artifactId>cyclonedx-maven-plugin</artifactId>
        <version>2.9.3</version>
        <executions>
          <execution>
            <id>contents</id>
            <phase>package</phase>
            <goals>
              <goal>makeBom</goal>
            </goals>
            <configuration>
              <outputName>raftlog-${project.version}.cdx</outputName>
              <outputFormat>json</outputFormat>
              <includeTestScope>false</includeTestScope>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>image</id>
            <phase>package</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <exec executable="${project.basedir}/src/image/build" failonerror="true">
                  <arg value="${project.build.directory}/raftlog-${project.version}.tar.gz"/>
                  <arg value="${project.version}"/>
                  <arg value="${project.build.directory}/raftlog-${project.version}-image.tar"/>
                  <arg value="${project.build.directory}/raftlog-${project.version}.cdx.json"/>
                </exec>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
