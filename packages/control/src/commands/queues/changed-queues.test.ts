// A queue that was changed in place, after a second spread and after the export and import of definitions.
import type { QueueName, VhostName } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { isSpread } from '@warren/operations'
import { expect, test } from 'vitest'
import { foundCluster } from '../../../test-support/fake-cluster.ts'
import { FakeNode, run } from '../../../test-support/fake-node.ts'

async function must(node: FakeNode, command: string, args: readonly string[], options = {}): Promise<void> {
  expect((await run(node, command, args, { options })).reply).toMatchObject({ kind: 'ok' })
}

async function nodeWith(document: string): Promise<FakeNode> {
  const node = new FakeNode()
  foundCluster(node)
  await must(node, 'import_definitions', [document])
  return node
}

function nodeWithQueue(table: object): Promise<FakeNode> {
  return nodeWith(JSON.stringify({ queues: [{ vhost: '/', name: 'q', arguments: table }] }))
}

async function exported(node: FakeNode): Promise<string> {
  const { rows } = await run(node, 'export_definitions')
  return rows.map((row) => (row as { readonly part: string }).part).join('')
}

function queue({ running }: FakeNode): QueueRecord {
  return running.metadata.queue('/' as VhostName, 'q' as QueueName) as QueueRecord
}

test.each([{ 'x-single-active-consumer': true }, { 'x-message-group-key': 'order' }])(
  'a queue with %j that is spread twice is joined to what it was',
  async (table) => {
    const node = await nodeWithQueue(table)
    const before = queue(node).arguments
    for (const by of ['routing-key', 'header:customer']) await must(node, 'spread_queue', ['q'], { by })
    await must(node, 'join_queue', ['q'])
    expect(queue(node).arguments).toEqual(before)
    expect(isSpread(queue(node))).toBe(false)
  },
)

test('former names, former arguments and a spread survive export and import', async () => {
  const first = await nodeWithQueue({ 'x-single-active-consumer': true })
  await must(first, 'spread_queue', ['q'], { by: 'routing-key' })
  await must(first, 'change_queue', ['q'], { name: 'renamed' })
  const second = await nodeWith(await exported(first))
  expect(await exported(second)).toBe(await exported(first))
  expect(queue(second)).toMatchObject({ name: 'renamed', former: { ...queue(first).former, reorderedAt: 0 } })
  await must(second, 'join_queue', ['q'])
  expect(queue(second).settings.singleActiveConsumer).toBe(true)
})

test.each([
  [['q'], "queue 'q' in vhost '/' already exists"],
  [['amq.x'], "must not begin with 'amq.'"],
  [['r'], 'must differ'],
  [[1], '"names[]" must be a string'],
])('an import refuses the former names %j', async (names, text) => {
  const document = JSON.stringify({ queues: [{ vhost: '/', name: 'r', former: { names } }] })
  const { reply } = await run(await nodeWithQueue({}), 'import_definitions', [document])
  expect(reply).toMatchObject({ kind: 'error', text: expect.stringContaining(text) })
})
