// `npm run soak -- migration-links`: migrates a RabbitMQ with shovels, an upstream and a downstream broker to three
// nodes and back, under load. Clients move in a random order, and a node is killed on each way. Every confirmed message
// must reach every subscriber. It installs RabbitMQ 3 from Debian, or RabbitMQ 4 from conda-forge.
//   npm run soak -- migration-links [--release 3|4] [--seed N]
import assert from 'node:assert/strict'
import { randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { SeededRandom } from '@warren/kernel'
import { installDebianPackages, selectReferenceRabbitmq } from '@warren/testkit/install'
import { startCluster, until, useBundle } from '@warren/testkit/nodes'
import { exitOnSignals, readFlags, stop, wholeNumber } from '../../command-line.ts'
import { startRabbitmq } from '../interop/pair.ts'
import { Subscriber } from './roaming-clients.ts'
import { type Clients, createTopology, STREAM, setUpstream, startClients } from './topology.ts'

const USAGE = 'Usage: npm run soak -- migration-links [--release 3|4] [--seed N]'
const SEED_MAX = 2 ** 32 - 1
/** Each order of clients lasts long enough for the shovels to follow it. */
const STEP_MS = 3_000
const WAIT_MS = 240_000

type Step = readonly [name: string, run: () => Promise<unknown>]

const flags = readFlags(USAGE, { release: { type: 'string', default: '4' }, seed: { type: 'string' } })
const seed = wholeNumber(flags.seed ?? String(randomInt(SEED_MAX)), { min: 0, max: SEED_MAX, usage: USAGE })
if (flags.release === '3') installDebianPackages(['rabbitmq-server'])
else if (flags.release !== '4') stop(USAGE)
else if (!selectReferenceRabbitmq()) stop('RabbitMQ 4 cannot be installed: micromamba is missing or has failed')

exitOnSignals()
useBundle()
const random = new SeededRandom(seed)
const startedMs = performance.now()
let commands = 0
const [first, second] = await Promise.all([startRabbitmq('old'), startRabbitmq('other')])
const [old, other] = [first.rabbitmq, second.rabbitmq]
const cluster = await startCluster(3, { joined: true })
const warrenUris = cluster.nodes.map(({ uri }) => `${uri}/%2F`)
say(`RabbitMQ ${first.rabbitmqNode.release}, seed ${seed}`)
try {
  await moveThereAndBack()
  say('PASSED')
} catch (error) {
  process.exitCode = 1
  console.error(error, `\nFAILED with --release ${flags.release} --seed ${seed}`)
  for (const node of cluster.nodes) console.error(node.logTail())
} finally {
  await Promise.all([cluster.close(), first.rabbitmqNode.stop(), second.rabbitmqNode.stop()])
}
process.exit() // After a failure, the clients keep reconnecting.

async function moveThereAndBack(): Promise<void> {
  await createTopology(old, other)
  const clients = await startClients(old, other)
  const definitionsOf = async (): Promise<string> => JSON.stringify(await old.ask('GET', '/definitions'))
  const before = await definitionsOf()
  await migrate('rehearse', old.api())
  assert.equal(await definitionsOf(), before, 'a rehearsal changes nothing on RabbitMQ')

  await migrate('start', old.api())
  const moveStream = async (): Promise<void> => {
    await clients.streamPublisher.stop()
    await until('the stream is copied', async () => !(await status()).includes('streams with'), WAIT_MS)
    await clients.streamPublisher.moveTo(warrenUris)
  }
  await move(clients, warrenUris, [['the publisher of the stream', moveStream]])
  assert.deepEqual(await old.ask('GET', '/parameters'), [], 'RabbitMQ has no link left')
  assert.doesNotMatch(await definitionsOf(), /"name":"(?:migrate-|warren-migration-|federation: )/)
  await clients.streamPublisher.stop()
  const reader = new Subscriber(STREAM, clients.streamPublisher, { 'x-stream-offset': 'first' })
  await reader.moveTo(warrenUris)
  await expectAll([reader])
  await reader.stop()

  assert.match(await migrate('back', old.api()), /stream log \(vhost \/\) is not copied back/)
  assert.match(await move(clients, [old.uri()], []), /were not copied back: log/)
  assert.equal((await old.ask<unknown[]>('GET', '/parameters')).length, 4, 'RabbitMQ has its links again')
  assert.equal(await cluster.node(1).mustCtl('list_parameters', '--silent'), '', 'Warren has no link left')
  assert.doesNotMatch(await cluster.node(1).mustCtl('list_queues', 'name'), /migrate-|federation: |shovel\./)
  const onOther = await other.ask<{ name: string }[]>('GET', '/queues')
  assert.equal(onOther.filter(({ name }) => name.startsWith('federation: ')).length, 1, 'the upstream has one queue')

  await sleep(STEP_MS)
  for (const publisher of clients.publishers) await publisher.stop()
  await expectAll(clients.subscribers)
}

/** Does what `ctl migrate` tells an operator to do, and returns the output of `finish`. */
async function move(clients: Clients, uris: readonly string[], more: readonly Step[]): Promise<string> {
  const steps: Step[] = [
    ...Array.from(clients.moving, ([name, client]): Step => [name, () => client.moveTo(uris)]),
    ...more,
    ['an early handover', () => migrate('handover')],
    ['a node is killed', crashNode],
  ]
  while (steps.length > 0) {
    for (const [name, run] of steps.splice(random.below(steps.length), 1)) {
      say(name)
      await run()
      await sleep(STEP_MS)
    }
  }
  const refused = await cluster.node(1).ctl('migrate', 'finish')
  assert.match(refused.stderr, /the downstream link of queue/, 'finish refuses while a link remains')

  await until('the handover is complete', async () => (await migrate('handover')).includes('now wait on'), WAIT_MS)
  await until('the downstream broker may move', async () => (await status()).includes('can move now'), WAIT_MS)
  await setUpstream(other, uris)
  await until('nothing is left', async () => (await status()).includes('Nothing is left'), WAIT_MS).catch(
    async (error) => {
      console.error(await status())
      throw error
    },
  )
  const finished = await migrate('finish')
  assert.match(finished, /none is missing/)
  return finished
}

async function crashNode(): Promise<void> {
  const node = cluster.node(1 + random.below(cluster.nodes.length))
  await node.kill()
  await sleep(3 * STEP_MS)
  node.start()
  await node.ready()
}

async function expectAll(subscribers: readonly Subscriber[]): Promise<void> {
  const isComplete = (): boolean => subscribers.every(({ missing }) => missing.length === 0)
  await until('every confirmed message has arrived', isComplete, 60_000).finally(() => {
    for (const { summary, missing } of subscribers) say(`${summary} ${missing.slice(0, 20).join(' ')}`)
  })
}

async function status(): Promise<string> {
  await sleep(STEP_MS / 3)
  return cluster.node(1).mustCtl('migrate', 'status')
}

/** The nodes take turns. */
async function migrate(...args: readonly string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await cluster
    .node(1 + (commands++ % cluster.nodes.length))
    .ctl('migrate', ...args)
  say(`$ ctl migrate ${args.join(' ')}\n${stdout}${stderr}`.trimEnd())
  assert.equal(exitCode, 0)
  return stdout
}

function say(text: string): void {
  console.log(`${((performance.now() - startedMs) / 1000).toFixed(1)} s: ${text}`)
}
