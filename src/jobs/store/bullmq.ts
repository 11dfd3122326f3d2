/**
 * Import this on first use only: a terminal that just reads starts faster without BullMQ. Not `import('bullmq')`: in the
 * bundle that has no named exports.
 */
export { Queue, Worker, type JobSchedulerJson } from 'bullmq';
