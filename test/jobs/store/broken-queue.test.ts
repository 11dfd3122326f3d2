import { expect, it } from '@jest/globals';
import { parseRedisUrl } from '../../../src/config/redis-url.ts';
import { openQueues } from '../../../src/jobs/store/queues.ts';
import { openRedis } from '../../../src/jobs/store/redis.ts';
import { freshPrefix, startRedis } from '../../helpers/redis.ts';

it('enqueues a run again after Redis has failed while the queue was being opened', async () => {
  const server = await startRedis();
  const endpoint = parseRedisUrl(server.url);
  const [admin, queues] = [openRedis(endpoint), openQueues(endpoint, freshPrefix())];
  try {
    // BullMQ opens a queue with INFO. A refusal fails that command at once, where an outage would take ten seconds.
    await admin.acl('SETUSER', 'default', '-info');
    await expect(queues.enqueue('lusab-babad')).rejects.toMatchObject({ code: 'KEYBUZZ_REDIS_NO_PERMISSION' });
    await admin.acl('SETUSER', 'default', '+info');
    await expect(queues.enqueue('lusab-babad')).resolves.toBeUndefined();
  } finally {
    await queues.close();
    admin.disconnect();
    await server.stop();
  }
});
