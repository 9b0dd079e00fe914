/** A pair is partitioned during a commit, and each side promotes or keeps a leader of the queue that stores the decision. */
import { expect, test } from 'vitest'
import { AmqpClient } from '../clients/amqp-client.ts'
import { AUTOHEAL_SETTINGS, SimCluster } from '../cluster/sim-cluster.ts'
import { World } from '../world/world.ts'

const FLAGS = { vhost: '/', durable: true, autoDelete: false, exclusive: false, serverNamed: false, arguments: [] }

test('a commit whose part the other side has aborted is not reported as successful (SERVE-4, DECIDE-4)', async () => {
  const world = new World(1)
  const cluster = new SimCluster(world, AUTOHEAL_SETTINGS)
  await cluster.form({ onServing: () => {} }, 2)
  const [a, b] = ['a', 'b'].map((id) => cluster.nodes.get(id))
  const definition = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic' })
  const policy = { vhost: '/', name: 'ha', pattern: '^debit$', applyTo: 'queues', priority: 0, definition }
  cluster.metadata.propose({ kind: 'setPolicy', ...policy })
  cluster.metadata.propose({ kind: 'declareQueue', ...FLAGS, name: 'debit', leader: 'a', mirrors: [] })
  cluster.metadata.propose({ kind: 'declareQueue', ...FLAGS, name: 'credit', leader: 'b', mirrors: [] })
  const isMirrored = () => a.metadata.queue('/', 'debit')?.syncSet.length === 2
  await cluster.settle('the queues are declared', () => isMirrored() && a.metadata.queue('/', 'credit') !== undefined)

  // The partition begins when a receives the answer to its prepare, so b never learns of the decision.
  const { commits } = a.application.broker
  const { ask } = commits
  commits.ask = (uid, request, done) =>
    ask(uid, request, (answer) => {
      if (request.kind === 'prepare') cluster.isolate(['b'])
      done(answer)
    })
  const outcomes: string[] = []
  const client = new AmqpClient(a.application, {
    opened: () => {
      client.send(1, { kind: 'channel.open' })
      client.send(1, { kind: 'tx.select' })
      for (const routingKey of ['debit', 'credit']) {
        const content = { properties: { deliveryMode: 2 }, body: Buffer.from('transfer') }
        client.send(1, { kind: 'basic.publish', exchange: '', routingKey, mandatory: false, immediate: false }, content)
      }
      client.send(1, { kind: 'tx.commit' })
    },
    received: (_channel, { kind }) => kind === 'tx.commit-ok' && outcomes.push(kind),
    closed: (reason) => outcomes.push(reason),
  })
  await cluster.poll('b has prepared its part', 5_000, () => b.application.broker.commits.size === 1)
  await cluster.poll('b has aborted its part', 20_000, () => b.application.broker.commits.size === 0)

  a.idleConnections = 99
  await cluster.pass(2 * AUTOHEAL_SETTINGS.heartbeatMs)
  cluster.network.healAll()
  await cluster.poll('the commit has an outcome', 30_000, () => outcomes.length > 0)
  expect(outcomes).toEqual([expect.stringContaining('a queue may have discarded its part')])
})
