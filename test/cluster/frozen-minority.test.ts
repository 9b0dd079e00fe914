// With `cluster_partition_handling = ignore` a node serves what it has without a majority. It still does after it was frozen.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { open } from '@warren/testkit/clients'
import { startCluster } from '@warren/testkit/nodes'
import { expect, test } from 'vitest'

test('a node that goes on without the majority goes on when it thaws', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ignore-'))
  const file = join(folder, 'warren.conf')
  writeFileSync(file, 'cluster_partition_handling = ignore\nnet_ticktime = 5\n')
  const cluster = await startCluster(2, { joined: true, flags: ['--config', file] })
  const [one, two] = [cluster.node(1), cluster.node(2)]
  const publish = async (): Promise<string> => {
    const connection = await open(one.uri)
    connection.on('error', () => undefined)
    const channel = await connection.createConfirmChannel()
    channel.sendToQueue('q', Buffer.from('x'), { persistent: true })
    await channel.waitForConfirms()
    await connection.close()
    return 'confirmed'
  }
  try {
    const connection = await open(one.uri)
    await (await connection.createChannel()).assertQueue('q')
    await connection.close()
    await two.kill()
    await new Promise((wake) => setTimeout(wake, 6000))
    expect(await publish()).toBe('confirmed') // The cluster is cut off by now, and this is what `ignore` is for.
    one.signal('SIGSTOP')
    await new Promise((wake) => setTimeout(wake, 5000))
    one.signal('SIGCONT')
    const late = new Promise((done) => setTimeout(() => done('no answer within 20 s'), 20_000))
    expect(await Promise.race([publish().catch(String), late])).toBe('confirmed')
  } finally {
    await one.kill()
    await cluster.close()
    rmSync(folder, { recursive: true })
  }
})
