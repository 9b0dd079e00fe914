// `npm run soak -- migration`: migrates a RabbitMQ cluster of two nodes to Warren and back with `ctl migrate`, under
// client load. It reports lost and duplicate messages and the longest waits of the clients.
//   npm run soak -- migration [--queues 200] [--messages 1000000]
import { setTimeout as sleep } from 'node:timers/promises'
import { type LocalNode, startCluster, until } from '@warren/testkit/nodes'
import { rabbitmqInstalled } from '@warren/testkit/rabbitmq'
import { connect } from 'amqplib'
import { readFlags, wholeNumber } from '../command-line.ts'
import { fillQueues, startOldCluster } from './old-cluster.ts'
import { SteadyClients } from './steady-clients.ts'

const USAGE = 'Usage: npm run soak -- migration [--queues N] [--messages N]'
const STEADY = 4
/** An operator would not poll more often. */
const STATUS_MS = 3_000
const MOVE_MS = 1_800_000

const flags = readFlags(USAGE, {
  queues: { type: 'string', default: '200' },
  messages: { type: 'string', default: '1000000' },
})
const queues = wholeNumber(flags.queues, { min: 5, max: 10_000, usage: USAGE })
const messages = wholeNumber(flags.messages, { min: queues, max: 10_000_000, usage: USAGE })
if (!rabbitmqInstalled()) {
  console.error('RabbitMQ is not installed here (Debian: rabbitmq-server)')
  process.exit(2)
}

const startedMs = performance.now()
const old = await startOldCluster()
const cluster = await startCluster(1, { joined: false })
let isGood = false
try {
  isGood = await moveThereAndBack(cluster.node(1))
} finally {
  await cluster.close()
  await old.stop()
}
process.exit(isGood ? 0 : 1)

async function moveThereAndBack(warren: LocalNode): Promise<boolean> {
  const names = await fillQueues(old.uri, queues, messages)
  const clients = Array.from({ length: STEADY }, (_, at) => new SteadyClients(`steady-${at}`))
  const setup = await connect(old.uri)
  const channel = await setup.createChannel()
  for (const { queue } of clients) await channel.assertQueue(queue)
  await setup.close()
  for (const one of clients) await one.publishTo(old.uri)
  for (const one of clients) await one.consumeFrom(old.uri)
  say(`RabbitMQ has ${queues} queues with ${messages} messages, and ${STEADY} pairs of clients`)

  await ctl(warren, 'plan', old.api, '--restart-ttl')
  say('planned')
  await ctl(warren, 'start', old.api, '--restart-ttl')
  say('started')
  await moveClients(clients, warren.uri)
  say('clients are here')
  await verify(warren)
  await finished(warren)
  say('everything is here')
  tellWaits(clients)
  const there = await countAll(warren.uri, names)
  say(`${there} waiting messages were counted here`)
  await ctl(warren, 'back', old.api, '--restart-ttl')
  say('turned back')
  await moveClients(clients, old.uri)
  say('clients are back')
  await verify(warren)
  await finished(warren)
  say('everything is back')
  tellWaits(clients)

  for (const one of clients) await one.stopPublishing()
  await until('the last ones have arrived', () => clients.every(({ missing }) => missing === 0), 60_000).catch(
    () => undefined,
  )
  for (const one of clients) await one.stopConsuming()
  const { lost, twice } = await readAll(old.uri, names, Math.floor(messages / queues))
  const sum = (of: (one: SteadyClients) => number): number => clients.reduce((total, one) => total + of(one), 0)
  console.log(`waiting messages: ${there} were counted on Warren; after the way back ${lost} lost, ${twice} twice`)
  console.log(
    `steady ones: ${sum(({ confirmed }) => confirmed.size)} confirmed, ${sum(({ missing }) => missing)} lost, ${sum(({ duplicates }) => duplicates)} twice, ${sum(({ otherKeys }) => otherKeys)} with another key`,
  )
  return there === names.length * Math.floor(messages / queues) && lost === 0 && sum(({ missing }) => missing) === 0
}

/** Prints the longest waits since the previous call. */
function tellWaits(clients: readonly SteadyClients[]): void {
  const waits = clients.map((one) => ({ queue: one.queue, ...one.takeWaits() }))
  const words = { pause: 'without a delivery', move: "for a consumer's own login", confirm: 'for a confirm' }
  for (const kind of ['pause', 'move', 'confirm'] as const) {
    const [longest] = waits.toSorted((one, other) => other[kind].ms - one[kind].ms)
    if (longest === undefined) continue
    const at = ((longest[kind].atMs - startedMs) / 1000).toFixed(1)
    console.log(`longest time ${words[kind]}: ${Math.round(longest[kind].ms)} ms, of ${longest.queue}, until ${at} s`)
  }
}

/** Half of the clients move their consumer first, and half their publisher. */
async function moveClients(clients: readonly SteadyClients[], uri: string): Promise<void> {
  for (const [at, one] of clients.entries()) {
    if (at % 2 === 0) await one.consumeFrom(uri)
    await one.publishTo(uri)
    if (at % 2 === 1) await one.consumeFrom(uri)
  }
}

async function finished(warren: LocalNode): Promise<void> {
  const isEmpty = async (): Promise<boolean> => {
    await sleep(STATUS_MS)
    return /Nothing is left/.test(await warren.mustCtl('migrate', 'status'))
  }
  await until('nothing is left', isEmpty, MOVE_MS)
  say('nothing is left')
  await ctl(warren, 'finish')
}

async function verify(warren: LocalNode): Promise<void> {
  const { exitCode, stdout, stderr } = await warren.ctl('migrate', 'verify')
  say(`verified, with ${exitCode}:\n${stdout}${stderr}`.trimEnd())
}

async function ctl(warren: LocalNode, ...args: readonly string[]): Promise<void> {
  const { exitCode, stdout, stderr } = await warren.ctl('migrate', ...args)
  console.log(`$ ctl migrate ${args.join(' ')}\n${stdout}${stderr}`.trimEnd())
  if (exitCode !== 0) throw new Error(`it ended with ${exitCode}`)
}

async function countAll(uri: string, names: readonly string[]): Promise<number> {
  const client = await connect(uri)
  const channel = await client.createChannel()
  let count = 0
  for (const name of names) count += (await channel.checkQueue(name)).messageCount
  await client.close()
  return count
}

async function readAll(uri: string, names: readonly string[], each: number): Promise<{ lost: number; twice: number }> {
  const client = await connect(uri)
  const channel = await client.createChannel()
  let [lost, twice] = [0, 0]
  for (const name of names) {
    const seen = new Set<string>()
    const { messageCount } = await channel.checkQueue(name)
    let count = 0
    const { consumerTag } = await channel.consume(
      name,
      (message) => {
        seen.add(message?.content.toString() ?? '')
        count += 1
      },
      { noAck: true },
    )
    await until(`queue ${name} is read`, () => count >= messageCount, 120_000)
    await channel.cancel(consumerTag)
    lost += each - seen.size
    twice += count - seen.size
  }
  await client.close()
  return { lost, twice }
}

function say(text: string): void {
  console.log(`${((performance.now() - startedMs) / 1000).toFixed(1)} s: ${text}`)
}
