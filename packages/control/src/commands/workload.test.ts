import { fail, UNITS_PER_MS, WorkSource } from '@warren/kernel'
import { type ActionContext, answerPeer, healthReport, listWorkload, runAction } from '@warren/operations'
import { beforeEach, expect, test } from 'vitest'
import { IDS, NAMES } from '../../test-support/fake-app.ts'
import { foundCluster } from '../../test-support/fake-cluster.ts'
import { FakeNode, run } from '../../test-support/fake-node.ts'

let node: FakeNode
let other: FakeNode
beforeEach(() => {
  node = new FakeNode('a')
  other = new FakeNode('b')
  foundCluster(node)
  node.running.peer = (query) => answerPeer(other, query)
})

/** With `user`, the source is an open connection. */
function work(on: FakeNode, source: WorkSource, vhost: string, ms: number, user?: string): void {
  source.vhost = vhost
  on.scheduler.usage.add(source, ms * UNITS_PER_MS)
  if (user !== undefined) on.running.byWork.set(source, () => ({ user, serial: 1, clientProperties: [] }))
}

const connection = (name: string) => new WorkSource('connection', name)

test('list_workload shows the vhosts and then the sources of every node, the heaviest first', async () => {
  work(node, connection('light'), '/', 950, 'ann')
  work(node, connection('closed'), 'shop', 2_850)
  work(other, new WorkSource('peer', IDS.b), '', 95)
  other.running.metadata = node.running.metadata

  const { rows } = await run(node, 'list_workload', [])
  expect(rows).toMatchObject([
    { node: NAMES.a, kind: 'vhost', name: 'shop', share: 75, ms_per_second: 300 },
    { node: NAMES.a, kind: 'vhost', name: '/', share: 25, ms_per_second: 100 },
    { node: NAMES.a, kind: 'connection', name: 'closed', vhost: 'shop', user: null, pid: null },
    { node: NAMES.a, kind: 'connection', name: 'light', vhost: '/', user: 'ann', share: 25 },
    { node: NAMES.b, kind: 'peer', name: NAMES.b, share: 100 },
  ])
})

test('a user without the monitoring tag sees own vhosts and connections, also below twenty heavier ones', async () => {
  for (let index = 0; index < 30; index += 1) work(other, connection(`c${index}`), `v${index}`, 100, 'bob')
  work(other, connection('own'), '/', 10, 'ann')
  work(other, connection('neighbour'), '/', 20, 'bob')
  work(other, new WorkSource('peer', IDS.a), '', 50)

  const user = { isMonitor: false, principal: { name: 'ann' }, seesVhost: (vhost: string) => vhost === '/' }
  const context = { node, app: node.running, user } as unknown as ActionContext
  const { value } = await runAction(context, listWorkload, {})
  expect(value.rows.map(({ name }) => name)).toEqual(['/', 'own'])
  expect((await run(node, 'list_workload', [])).rows, 'the limits').toHaveLength(40)
})

test('a node that does not respond causes a warning', async () => {
  work(node, connection('c'), '/', 10)
  node.running.askPeer = async () => fail({ kind: 'unavailable', text: 'timeout' })
  const { rows, reply } = await run(node, 'list_workload', [])
  expect(rows).toHaveLength(2)
  expect(JSON.stringify(reply)).toContain('node rabbit@b did not answer: timeout')
})

test('a stalled node has a finding that names the heaviest vhost and connection', async () => {
  other.facts = { lastStall: { atMs: 5, delayMs: 1_500, cpuMs: 1_400, vhost: 'shop', connection: 'c' } }
  const facts = { stall_ms: 1_500, cpu_ms: 1_400, heaviest_vhost: 'shop', heaviest_connection: 'c' }
  const { rows } = await run(node, 'attention', [])
  expect(rows).toMatchObject([{ type: 'node_stalled', object: NAMES.b, since: 5, facts }])

  const { nodeFindings } = await healthReport({ node: other, app: node.running })
  expect(nodeFindings.find(({ type }) => type === 'node_stalled')?.count, 'for the metrics').toBe(1)
})
