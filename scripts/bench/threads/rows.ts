// The rows of the `threads` benchmark.
import { setTimeout as sleep } from 'node:timers/promises'
import { present } from '@warren/kernel'
import { connect } from 'amqplib'
import { connectAsync } from 'mqtt'
import { takeSample } from '../messages/sample.ts'
import { SCENARIOS } from '../messages/scenarios.ts'
import type { System } from '../messages/systems.ts'
import { type Cost, costBetween, type Phases, readingOf } from '../pinned/cost.ts'
import { measureMessages, type PerfScenario } from '../pinned/messages.ts'
import { clientContext, type Server } from './servers.ts'

/** Takes one sample. */
export type Row<Broker, Figure> = (broker: Broker, phases: Phases) => Promise<Figure>

export interface Latency {
  readonly p50Micros: number
  readonly p99Micros: number
}

const SMALL = ['--persistent', '--size=100', '--confirm=1', '--prefetch=10', '--publishers=100', '--consumers=100']
const CONNECTING_CLIENTS = 20
const MQTT_CLIENTS = 100
/** Messages per second. All threads sleep between two of them. */
const QUIET_RATE = 500
const POLL_MS = 100

export const COST_ROWS: Readonly<Record<string, Row<Server, Cost>>> = {
  'tls-connections': ({ tls }, phases) => {
    const secureContext = clientContext(tls)
    const visit = async (): Promise<void> =>
      (await connect(tls.uris[0] ?? '', { secureContext, noDelay: true })).close()
    return measureLoops(tls, Array(CONNECTING_CLIENTS).fill(visit), phases)
  },
  'tls-small-clients': messages('tls', SMALL, 10),
  'plain-small-clients': messages('plain', SMALL, 10),
  'tls-1k': messages('tls', ['--persistent', '--confirm=1000', '--prefetch=1000']),
  'plain-1k': messages('plain', ['--persistent', '--confirm=1000', '--prefetch=1000']),
  'tls-16k': messages('tls', ['--persistent', '--size=16384', '--confirm=100', '--prefetch=100']),
  'mqtt-tls': mqtt('tls'),
  'mqtt-web-socket': mqtt('webSocket'),
}

export const LATENCY_ROWS: Readonly<Record<string, Row<Server, Latency>>> = {
  'plain-latency': quietClient('plain'),
  'tls-latency': quietClient('tls'),
}

/** These loads of the `messages` benchmark cross the connections between nodes. A cost is the sum over all nodes. */
export const ENCRYPTION_ROWS: Readonly<Record<string, Row<System, Cost>>> = Object.fromEntries(
  SCENARIOS.filter((each): each is PerfScenario => ['forwarded', 'quorum', 'quorum-64k'].includes(each.name)).map(
    (scenario) => [scenario.name, (system, phases) => measureOne(scenario, system, phases)],
  ),
)

function scenarioOf(load: readonly string[], queueCount?: number): PerfScenario {
  return {
    name: '',
    text: '',
    nodes: 1,
    durable: true,
    replicas: 1,
    figure: 'rate',
    load,
    ...(queueCount && { queueCount }),
  }
}

function messages(listener: 'plain' | 'tls', load: readonly string[], queueCount?: number): Row<Server, Cost> {
  return (server, phases) => measureOne(scenarioOf(load, queueCount), server[listener], phases)
}

async function measureOne(scenario: PerfScenario, system: System, phases: Phases): Promise<Cost> {
  return present((await measureMessages(scenario, [system], phases))[0])
}

/** The messages are transient, so that no disk sync hides the hop between threads. */
function quietClient(listener: 'plain' | 'tls'): Row<Server, Latency> {
  const load = ['--size=100', '--confirm=1']
  return async (server, { warmUpSeconds, sampleSeconds }) => {
    // V8 would need minutes to optimise the code at the sample's rate.
    if (warmUpSeconds >= 1) await takeSample(scenarioOf(load), server[listener], warmUpSeconds)
    const sample = await takeSample(scenarioOf([...load, `--rate=${QUIET_RATE}`]), server[listener], sampleSeconds)
    return { p50Micros: 1000 * sample.confirmP50Ms, p99Micros: 1000 * sample.confirmP99Ms }
  }
}

/** Each client publishes with QoS 1 to its own subscription, and waits for the acknowledgement. */
function mqtt(listener: 'tls' | 'webSocket'): Row<Server, Cost> {
  return async ({ mqttUrls, tls }, phases) => {
    const options = { username: 'guest', password: 'guest', secureContext: clientContext(tls) }
    const clients = await Promise.all(
      Array.from({ length: MQTT_CLIENTS }, () => connectAsync(mqttUrls[listener], options)),
    )
    const payload = Buffer.alloc(100)
    try {
      await Promise.all(clients.map((client, index) => client.subscribeAsync(`bench/${index}`, { qos: 1 })))
      const steps = clients.map((client, index) => () => client.publishAsync(`bench/${index}`, payload, { qos: 1 }))
      return await measureLoops(tls, steps, phases)
    } finally {
      await Promise.all(clients.map((client) => client.endAsync()))
    }
  }
}

/** Repeats each step, and returns the broker's CPU time for one. */
async function measureLoops(system: System, steps: readonly (() => Promise<unknown>)[], phases: Phases): Promise<Cost> {
  let [count, isRunning] = [0, true]
  const loops = Promise.all(
    steps.map(async (step) => {
      for (; isRunning; count += 1) await step()
    }),
  )
  const runPhase = async (seconds: number): Promise<Cost> => {
    const first = readingOf(system, count)
    while (readingOf(system, count).processorMs - first.processorMs < seconds * 1000)
      await Promise.race([loops, sleep(POLL_MS)])
    return costBetween(first, readingOf(system, count))
  }
  try {
    await runPhase(phases.warmUpSeconds)
    return await runPhase(phases.sampleSeconds)
  } finally {
    isRunning = false
    await loops
  }
}
