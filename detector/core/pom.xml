<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.phial</groupId>
    <artifactId>phial-parent</artifactId>
    <version>0.1.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>phial-core</artifactId>
  <name>Phial core</name>
  <description>A phi-accrual failure detector without dependencies, and the algorithms of Phial.</description>

  <properties>
    <module.name>io.phial.core</module.name>
    <module.internal>false</module.internal>
    <slow.jvm>-XX:TieredStopAtLevel=4</slow.jvm>
    <forkCount>2</forkCount>
  </properties>

  <dependencies>
    <dependency>
      <!-- Annotations only. PhiAccrualDetector brings no dependency along. -->
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <!-- Only nodes read cron expressions, so the SDK and the agent do without it. -->
      <groupId>com.cronutils</groupId>
      <artifactId>cron-utils</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.phial</groupId>
      <artifactId>phial-testkit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <!-- Every shaded jar includes this module. -->
      <resource>
        <directory>../..</directory>
        <includes>
          <include>LICENSE</include>
        </includes>
        <targetPath>META-INF/licenses/phial</targetPath>
      </resource>
    </resources>
  </build>
</project>
