// Upgrades two disc nodes of the previous release to this checkout, node by node, with the commands of the manual.
import { withChannel } from '@warren/testkit/embedded'
import { NetworkCluster, skipWithoutNamespaces } from '@warren/testkit/network'
import { LocalNode, nodeNumber, until } from '@warren/testkit/nodes'
import { extractRelease, hasReleasedCommit, LAST_RELEASE } from '@warren/testkit/stored-data'
import { expect, onTestFinished, test } from 'vitest'
import { Load, upgradeCommands, WAIT_MS } from './rolling-load.ts'

const { commit: COMMIT } = LAST_RELEASE
const QUEUES = ['mirrored.1', 'mirrored.2']
const BACKLOG = 'mirrored.backlog'

test('a pair upgrades under load, nacks and loses nothing, and keeps its tie-breaker', {
  timeout: 900_000,
}, async (context) => {
  context.skip(!hasReleasedCommit(COMMIT), `this clone lacks the released commit ${COMMIT}: run git fetch --unshallow`)
  skipWithoutNamespaces(context)
  const cluster = await NetworkCluster.start({ count: 2, programs: extractRelease(COMMIT) })
  onTestFinished(() => cluster.close())
  const nodes = [...cluster.nodes]
  const node = (number: number): LocalNode => nodeNumber(nodes, number)
  await node(1).mustCtl('set_policy', 'ha', '^mirrored', '{"ha-mode":"all","ha-sync-mode":"automatic"}')
  for (const [at, queue] of [...QUEUES, BACKLOG].entries())
    await withChannel({ url: node(1 + (at % 2)).uri }, (channel) => channel.assertQueue(queue))

  const load = new Load(QUEUES, [BACKLOG])
  for (const number of [1, 2])
    await load.during(node(3 - number), async () => {
      await load.progress()
      for (const line of upgradeCommands()) {
        const { options } = node(number)
        if (line.startsWith('ctl '))
          await node(number).mustCtl(
            ...line
              .replace('/var/lib/warren', options.folder)
              .replace('await_online_nodes 3', 'await_online_nodes 2')
              .split(' ')
              .slice(1),
          )
        else if (line.startsWith('systemctl stop')) expect(await node(number).stop()).toBe(0)
        else if (line.startsWith('systemctl start')) {
          await load.progress()
          nodes[number - 1] = new LocalNode({ ...options, programs: undefined })
          node(number).start()
        }
      }
      await load.progress()
    })
  await load.during(node(2), async () => {
    await node(1).mustCtl('enable_feature_flag', 'all')
    const hasTieBreaker = async () => (await node(2).mustCtl('cluster_status')).includes(`Tie-breaker: ${node(1).name}`)
    await until('the tie-breaker is named', hasTieBreaker, WAIT_MS)
    await load.progress()
  })

  await node(1).kill()
  await until('the other node continues', async () => node(2).logTail(100).includes('it has exited'), WAIT_MS)
  await withChannel({ url: node(2).uri }, async (channel) => {
    const stored: string[] = []
    await channel.consume(BACKLOG, (message) => stored.push(String(message?.content)), { noAck: true })
    await until('the backlog is read', () => stored.length >= load.confirmed.get(BACKLOG).length, WAIT_MS)
    expect(stored).toEqual(load.confirmed.get(BACKLOG))
  })
})
