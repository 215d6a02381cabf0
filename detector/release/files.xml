<?xml version="1.0" encoding="UTF-8"?>
<!-- Collects the files of a release in target/release. docs/contributing/releasing.md lists them. -->
<project default="checksums">
  <property name="root" location="../.."/>
  <property name="out" location="${root}/target/release"/>
  <property name="stage" location="target/stage"/>
  <property name="home" location="${stage}/phial-${version}"/>

  <macrodef name="library">
    <attribute name="module"/>
    <attribute name="id"/>
    <sequential>
      <local name="from"/>
      <local name="to"/>
      <property name="from" value="${root}/@{module}/target/@{id}-${version}"/>
      <property name="to" value="${home}/maven/io/phial/@{id}/${version}/@{id}-${version}"/>
      <copy file="${from}.pom" tofile="${to}.pom"/>
      <copy file="${from}.jar" tofile="${to}.jar"/>
      <copy file="${from}-sources.jar" tofile="${to}-sources.jar"/>
      <copy file="${from}-javadoc.jar" tofile="${to}-javadoc.jar"/>
      <copy file="${from}.cdx.json" tofile="${to}-cyclonedx.json"/>
    </sequential>
  </macrodef>

  <macrodef name="program">
    <attribute name="module"/>
    <attribute name="id"/>
    <attribute name="to" default="${out}/@{id}-${version}.jar"/>
    <sequential>
      <copy file="${root}/@{module}/target/@{id}.jar" tofile="@{to}"/>
      <copy file="${root}/@{module}/target/@{id}.cdx.json" tofile="${out}/@{id}-${version}.cdx.json"/>
    </sequential>
  </macrodef>

  <!-- A packaged chart is a tar file of its folder, so the build needs no Helm. -->
  <macrodef name="chart">
    <attribute name="in"/>
    <attribute name="id"/>
    <sequential>
      <tar destfile="${out}/@{id}-chart-${version}.tgz" compression="gzip" longfile="posix"
           basedir="${home}/@{in}" includes="@{id}/**"/>
    </sequential>
  </macrodef>

  <target name="stage">
    <delete dir="${stage}"/>
    <delete dir="${out}"/>
    <copy todir="${home}">
      <fileset dir="${root}" includes="LICENSE *.md bin/phial docs/** helm/** image/*"
               excludes="**/.env docs/pictures helm/phial/ci/** helm/examples/*/charts/** helm/examples/*/Chart.lock"/>
      <!-- The pages link to these. -->
      <fileset dir="${root}" includes="detector/node/src/main/**/api/*.yaml chaos-tests/scenarios/*
                                       chaos-tests/junit/src/**/example/* chaos-tests/adapters/src/main/**
                                       cluster-demo/src/**/example/* detector/node/src/main/**/disk/*.sql"/>
      <fileset dir="." includes="systemd/*"/>
    </copy>
    <replaceregexp match="(ersion: &quot;?|phial:)\d+\.\d+\.\d+[\w.-]*" replace="\1${version}" flags="g" encoding="UTF-8">
      <fileset dir="${home}" includes="helm/**/Chart.yaml helm/examples/*/values.yaml image/compose.yaml"/>
    </replaceregexp>

    <program module="detector/node" id="phial" to="${home}/lib/phial.jar"/>
    <program module="detector/agent" id="phial-agent" to="${home}/lib/phial-agent.jar"/>
    <program module="detector/controller" id="phial-controller" to="${home}/lib/phial-controller.jar"/>
    <program module="cluster-demo" id="phial-demo"/>
    <program module="chaos-tests" id="phial-chaos"/>
    <mkdir dir="${home}/completions"/>
    <java jar="${home}/lib/phial.jar" fork="true" failonerror="true" logError="true" output="${home}/completions/phial">
      <arg value="completion"/>
    </java>

    <library module="detector/common" id="phial-common"/>
    <library module="detector/phi" id="phial-phi"/>
    <library module="detector/protocol" id="phial-protocol"/>
    <library module="detector/membership" id="phial-membership"/>
    <library module="detector/membership-shaded" id="phial-membership-shaded"/>
    <library module="detector/client" id="phial-client"/>
    <library module="detector/spring-boot-starter" id="phial-spring-boot-starter"/>
    <library module="chaos-tests/harness" id="phial-chaos-harness"/>
    <library module="chaos-tests/junit" id="phial-chaos-junit"/>
    <!-- Maven Central requires these two. -->
    <fileset id="libraries" dir="${home}/maven" excludes="**/*.md5 **/*.sha1"/>
    <checksum algorithm="MD5" fileext=".md5"><fileset refid="libraries"/></checksum>
    <checksum algorithm="SHA-1" fileext=".sha1"><fileset refid="libraries"/></checksum>

    <touch datetime="${project.build.outputTimestamp}" pattern="yyyy-MM-dd'T'HH:mm:ssX">
      <fileset dir="${stage}"/>
    </touch>
  </target>

  <target name="pack" depends="stage">
    <property name="scripts" value="*/bin/phial */image/build */image/base"/>
    <tar destfile="${out}/phial-${version}.tar.gz" compression="gzip" longfile="posix">
      <tarfileset dir="${stage}" excludes="${scripts}"/>
      <tarfileset dir="${stage}" includes="${scripts}" filemode="755"/>
    </tar>
    <chart in="helm" id="phial"/>
    <chart in="helm/phial/charts" id="phial-agent"/>
  </target>

  <target name="checksums" depends="pack">
    <checksum algorithm="SHA-256" pattern="{0}  {1}" todir="${stage}/sums"><fileset dir="${out}"/></checksum>
    <concat destfile="${out}/SHA256SUMS"><sort><fileset dir="${stage}/sums"/></sort></concat>
  </target>
</project>
