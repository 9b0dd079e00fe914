import { expect, test } from 'vitest'
import { foundCluster } from '../../../test-support/fake-cluster.ts'
import { FakeNode, run } from '../../../test-support/fake-node.ts'

/** The metadata is held in maps and sets, so a scan for each imported object shows in the number of entries visited. */
async function entriesVisited(count: number): Promise<number> {
  const node = new FakeNode()
  foundCluster(node)
  const names = Array.from({ length: count }, (_, at) => `q${at}`)
  const binding = { vhost: '/', source: 'amq.topic', destination_type: 'queue' }
  const document = JSON.stringify({
    policies: [{ vhost: '/', name: 'p', pattern: '^q', definition: { 'ha-mode': 'all' } }],
    queues: names.map((name) => ({ vhost: '/', name })),
    bindings: names.map((name) => ({ ...binding, destination: name, routing_key: `${name}.#` })),
  })
  let visited = 0
  const restores = [new Map(), new Set()].map((empty) => {
    const iterator: Iterator<unknown> = Object.getPrototypeOf(empty.values())
    const { next } = iterator
    iterator.next = function () {
      visited += 1
      return next.call(this)
    }
    return () => Object.assign(iterator, { next })
  })
  const { reply } = await run(node, 'import_definitions', [document]).finally(() => {
    for (const restore of restores) restore()
  })
  expect([reply, node.running.metadata.queueCount]).toEqual([{ kind: 'ok' }, count])
  return visited
}

test('the work of an import is linear in the number of queues', async () => {
  const [few, many] = [await entriesVisited(250), await entriesVisited(1_000)]
  expect(few).toBeGreaterThan(0)
  expect(many / few).toBeLessThan(4.5)
})
