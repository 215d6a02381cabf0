<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.phial</groupId>
    <artifactId>phial-parent</artifactId>
    <version>0.3.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>phial-membership-shaded</artifactId>
  <name>Phial membership, shaded</name>
  <description>phial-membership with its own copy of Vert.x and Netty, so that it runs beside any version of them.</description>

  <properties>
    <module.name>io.phial.membership</module.name>
    <module.internal>false</module.internal>
    <!-- The module that owns the sources checks them. -->
    <errorprone.excluded>.*</errorprone.excluded>
    <shaded>io.phial.membership.shaded</shaded>
    <vertx.entry>io/phial/membership/VertxMembership.class</vertx.entry>
  </properties>
  <dependencies>
    <dependency>
      <!-- Annotations only. -->
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.phial</groupId>
      <artifactId>phial-common</artifactId>
    </dependency>
    <dependency>
      <groupId>io.phial</groupId>
      <artifactId>phial-phi</artifactId>
    </dependency>
    <dependency>
      <!-- It is inside the jar, so users must not get it again. -->
      <groupId>io.vertx</groupId>
      <artifactId>vertx-core</artifactId>
      <optional>true</optional>
    </dependency>
  </dependencies>

  <build>
    <sourceDirectory>../membership/src/main/java</sourceDirectory>
    <plugins>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
      </plugin>
      <plugin>
        <artifactId>maven-shade-plugin</artifactId>
        <configuration>
          <artifactSet>
            <excludes>
              <exclude>io.phial:phial-common</exclude>
              <exclude>io.phial:phial-phi</exclude>
              <exclude>org.jspecify:jspecify</exclude>
            </excludes>
          </artifactSet>
          <relocations>
            <relocation>
              <pattern>io.vertx</pattern>
              <shadedPattern>${shaded}.io.vertx</shadedPattern>
            </relocation>
            <relocation>
              <pattern>io.netty</pattern>
              <shadedPattern>${shaded}.io.netty</shadedPattern>
            </relocation>
            <relocation>
              <pattern>com.fasterxml</pattern>
              <shadedPattern>${shaded}.com.fasterxml</shadedPattern>
            </relocation>
            <relocation>
              <pattern>tools.jackson</pattern>
              <shadedPattern>${shaded}.tools.jackson</shadedPattern>
            </relocation>
            <!-- The application's system properties may name classes of its own Vert.x. -->
            <relocation>
              <pattern>vertx.</pattern>
              <shadedPattern>${shaded}.vertx.</shadedPattern>
            </relocation>
            <relocation>
              <pattern>META-INF/vertx/</pattern>
              <shadedPattern>META-INF/phial-vertx/</shadedPattern>
            </relocation>
          </relocations>
          <filters combine.children="append">
            <filter>
              <artifact>*:*</artifact>
              <excludes>
                <exclude>${vertx.entry}</exclude>
                <exclude>examples/**</exclude>
                <exclude>META-INF/native-image/**</exclude>
                <exclude>META-INF/versions/**</exclude>
                <exclude>META-INF/services/reactor.*</exclude>
              </excludes>
            </filter>
          </filters>
          <transformers combine.self="override">
            <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
            <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer"/>
            <!-- This class must go on referring to the application's Vert.x. -->
            <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
              <resource>${vertx.entry}</resource>
              <file>${project.build.outputDirectory}/${vertx.entry}</file>
            </transformer>
          </transformers>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
