// What `migrate finish` leaves on a RabbitMQ whose answers to deletes are not to be trusted.
import { createServer, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterEach, expect, test } from 'vitest'
import { foundCluster } from '../../../test-support/fake-cluster.ts'
import { FakeNode, run } from '../../../test-support/fake-node.ts'

const EXCHANGE = '/api/exchanges/%2F/migrate-unrouted'
const QUEUE = '/api/queues/%2F/migrate-unrouted'

/** `attempt` counts from 1; `remove` takes the queue out of the definitions. */
type QueueDeletion = (response: ServerResponse, attempt: number, remove: () => void) => void

let server: Server
afterEach(() => void server.close())

/** Resolves to the warnings of `finish`, and to the paths of what is left. */
async function finish(deleteQueue: QueueDeletion): Promise<{ readonly warnings: unknown; readonly left: string[] }> {
  const left = new Set([EXCHANGE, QUEUE])
  const section = (path: string): object[] => (left.has(path) ? [{ vhost: '/', name: 'migrate-unrouted' }] : [])
  let attempts = 0
  server = createServer(({ method, url = '' }, response) => {
    if (method === 'GET') response.end(JSON.stringify({ exchanges: section(EXCHANGE), queues: section(QUEUE) }))
    else if (url === EXCHANGE) response.writeHead(left.delete(EXCHANGE) ? 204 : 404).end()
    else if (url !== `${QUEUE}?if-empty=true` || left.has(EXCHANGE)) response.writeHead(500).end()
    else {
      attempts += 1
      deleteQueue(response, attempts, () => left.delete(QUEUE))
    }
  })
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  const node = new FakeNode()
  foundCluster(node, { members: ['a'] })
  const api = `http://mover:secret@127.0.0.1:${(server.address() as AddressInfo).port}`
  const value = JSON.stringify({ api, amqp: [], goal: 'here', sinceMs: 0 })
  node.running.do({ kind: 'setParameter', component: 'migration', vhost: '', name: 'migration', value })
  const { reply } = await run(node, 'migrate', ['finish'], { options: { force: true } })
  return { warnings: reply.kind === 'ok' ? Object(reply.value)['warnings'] : reply, left: [...left] }
}

test('a queue that is said to be deleted, and is still there, is deleted again', async () => {
  const outcome = await finish((response, attempt, remove) => {
    if (attempt > 1) remove()
    response.writeHead(204).end()
  })
  expect(outcome).toEqual({ warnings: [], left: [] })
})

test('a queue that has gone is not said to stay, although the answer was lost', async () => {
  const outcome = await finish((response, _attempt, remove) => {
    remove()
    response.destroy()
  })
  expect(outcome).toEqual({ warnings: [], left: [] })
})

test.each([
  [204, 'RabbitMQ reported it as deleted, but still lists it'],
  [400, 'request failed with status 400: not empty'],
])('a queue that stays is named once, with the reason, after answers of %i', async (status, reason) => {
  const outcome = await finish((response) => response.writeHead(status).end('not empty'))
  const warning = new RegExp(`^queue "migrate-unrouted" in vhost "/" remains on RabbitMQ: .*${reason}$`)
  expect(outcome).toEqual({ warnings: [expect.stringMatching(warning)], left: [QUEUE] })
})
