import { expect, onTestFinished, test } from 'vitest'
import { connect, openNode, until } from '../../test-support/endpoints.ts'

async function withCopy() {
  const nodes = await Promise.all([openNode('a'), openNode('b'), openNode('copy', { id: 'id-b', incarnation: 9 })])
  onTestFinished(() => Promise.all(nodes.map(({ endpoint }) => endpoint.close())))
  await connect(nodes[0], nodes[1])
  return nodes
}

const ask = (from, to) =>
  new Promise((done) =>
    from.endpoint.control.ask(to.peer, { name: 'x', payload: Buffer.alloc(0), timeoutMs: 30_000 }, done),
  )

test("DUPLICATE-1: a copy gets neither lane and no answer, and the original's lanes stay open", async () => {
  const [a, , copy] = await withCopy()
  const events = [...a.control.events, ...a.data.events]

  copy.endpoint.control.setPeers([a.peer])
  await until(() => copy.log.count('refused as a duplicate') >= 2, 'both lanes are refused')
  expect(await ask(copy, a)).toMatchObject({ error: { kind: 'duplicate', isCertain: true } })
  expect([...a.control.events, ...a.data.events]).toEqual(events)
  expect(a.log.count('a second process')).toBe(1)
})

test('a process whose application is stopped keeps its place until it exits', async () => {
  const [a, b, copy] = await withCopy()
  b.endpoint.control.listener = undefined
  b.endpoint.control.setPeers([])
  await until(() => !a.endpoint.control.isConnected('id-b'), 'the streams have closed')
  expect(await ask(copy, a)).toMatchObject({ error: { kind: 'duplicate', isCertain: true } })

  await b.endpoint.close()
  expect((await ask(copy, a)).ok).toBe(true)
})

test('the original reports a copy that has only probed it', async () => {
  const [a, b, copy] = await withCopy()
  for (const { endpoint } of [a, b, copy]) await new Promise((done) => endpoint.processes.probe(b.peer, 30_000, done))
  expect(b.endpoint.processes.guard.duplicates()).toMatchObject([{ member: 'rabbit@b', copyName: 'rabbit@copy' }])
})
