/**
 * The schedule of each job, and where the job stands in it. {@code JobReportHandler} in {@code
 * owner} puts a job's reports in order, {@code JobRunHandler} in {@code shard} turns them into
 * verdicts, and the node's {@code JobStore} saves them.
 */
@org.jspecify.annotations.NullMarked
package io.phial.core.job;
