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
  <artifactId>phial-spring-boot-starter</artifactId>
  <name>Phial Spring Boot starter</name>
  <description>Lets Phial watch a Spring Boot application.</description>

  <properties>
    <module.name>io.phial.spring</module.name>
    <module.internal>false</module.internal>
    <!-- No type here is public. -->
    <javadoc.show>package</javadoc.show>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.phial</groupId>
      <artifactId>phial-client</artifactId>
    </dependency>
    <!-- The oldest supported Boot. The application brings its own, and Micrometer if it likes. -->
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot</artifactId>
      <version>3.5.16</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-core</artifactId>
      <version>${micrometer.version}</version>
      <scope>provided</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <!-- Orders the build: StarterIT runs the node's jar. -->
    <dependency>
      <groupId>io.phial</groupId>
      <artifactId>phial-node</artifactId>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.phial</groupId>
      <artifactId>phial-testkit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
