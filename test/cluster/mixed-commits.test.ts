// This checkout and the previous release take every role in each other's commits: client's node, coordinator, participant.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { open } from '@warren/testkit/clients'
import { withChannel } from '@warren/testkit/embedded'
import { LocalNode, localNodes, nodeNumber } from '@warren/testkit/nodes'
import { extractRelease, hasReleasedCommit, LAST_RELEASE } from '@warren/testkit/stored-data'
import { expect, onTestFinished, test } from 'vitest'

const COMMIT = LAST_RELEASE.commit
const WAIT_MS = 90_000
const TX_SELECT = (90 << 16) | 10
const TX_COMMIT = (90 << 16) | 20

test('commits between this version and the previous release take effect once', {
  timeout: 300_000,
}, async (context) => {
  context.skip(!hasReleasedCommit(COMMIT), `this clone lacks the commit ${COMMIT}: run git fetch --unshallow`)
  const folder = mkdtempSync(join(tmpdir(), 'warren-mixed-commits-'))
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  const nodes = await localNodes(2, folder)
  const released = new LocalNode({ ...nodeNumber(nodes, 1).options, programs: extractRelease(COMMIT) })
  const current = nodeNumber(nodes, 2)
  onTestFinished(async () => {
    await Promise.all([released.kill(), current.kill()])
    rmSync(folder, { recursive: true, force: true })
  })
  released.start()
  current.start()
  await Promise.all([released.ready(WAIT_MS), current.ready(WAIT_MS)])
  await current.join(released)

  for (const type of ['classic', 'quorum']) {
    const [onReleased, onCurrent] = [`${type}-on-released`, `${type}-on-current`]
    const declared = { arguments: { 'x-queue-type': type } }
    await withChannel({ url: released.uri }, (channel) => channel.assertQueue(onReleased, declared))
    await withChannel({ url: current.uri }, (channel) => channel.assertQueue(onCurrent, declared))

    for (const { uri } of [released, current]) {
      const connection = await open(uri)
      const channel = await connection.createChannel()
      const call = (method: number) => Reflect.get(channel, 'rpc').call(channel, method, {}, method + 1)
      /** Acknowledges the only message of each source, and publishes one to each target. */
      const commit = async (sources: readonly string[], targets: readonly string[]): Promise<void> => {
        for (const source of sources) {
          const message = await channel.get(source)
          expect(message, source).toMatchObject({ fields: { messageCount: 0, redelivered: false } })
          channel.ack(message)
        }
        for (const target of targets) channel.sendToQueue(target, Buffer.from('order'), { persistent: true })
        await call(TX_COMMIT)
      }

      await call(TX_SELECT)
      await commit([], [onReleased, onCurrent])
      await commit([onCurrent], [])
      await commit([onReleased], [onCurrent])
      await commit([onCurrent], [onReleased])
      await commit([onReleased], [])
      await connection.close()
    }
  }

  const counts = async () => (await current.mustCtl('-q', 'list_queues', 'messages', '--no-table-headers')).split(/\s+/)
  await expect.poll(async () => (await counts()).join(''), { timeout: WAIT_MS }).toBe('0000')
})
