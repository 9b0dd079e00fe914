// The rows of the `threads` benchmark.
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { createSecureContext } from 'node:tls'
import { present } from '@warren/kernel'
import { connect } from 'amqplib'
import { connectAsync } from 'mqtt'
import { takeSample } from '../messages/sample.ts'
import type { System } from '../messages/systems.ts'
import { type Cost, costBetween, type Phases, readingOf } from '../pinned/cost.ts'
import { measureMessages, type PerfScenario } from '../pinned/messages.ts'
import type { Server } from './servers.ts'

/** Returns undefined for a broker without the listener. A latency takes the place of both times of a cost. */
export type Row = (server: Server, phases: Phases) => Promise<Cost | undefined>

const SMALL = ['--persistent', '--size=100', '--confirm=1', '--prefetch=10', '--publishers=100', '--consumers=100']
const CONNECTING_CLIENTS = 20
const MQTT_CLIENTS = 100
const POLL_MS = 100

export const ROWS: Readonly<Record<string, Row>> = {
  'tls-connections': ({ tls }, phases) => {
    // Brokers would otherwise choose different key exchanges.
    const secureContext = createSecureContext({ ca: readFileSync(present(tls.authority)), ecdhCurve: 'X25519' })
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
  'tls-quiet-latency': async ({ tls }, { sampleSeconds }) => {
    const scenario = scenarioOf(['--size=100', '--confirm=1', '--rate=200'])
    const micros = 1000 * (await takeSample(scenario, tls, sampleSeconds)).confirmP50Ms
    return { micros, mainThreadMicros: micros }
  },
}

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

function messages(listener: 'plain' | 'tls', load: readonly string[], queueCount?: number): Row {
  return async (server, phases) => (await measureMessages(scenarioOf(load, queueCount), [server[listener]], phases))[0]
}

/** Each client publishes with QoS 1 to its own subscription, and waits for the acknowledgement. */
function mqtt(listener: 'tls' | 'webSocket'): Row {
  return async ({ mqttUrls, tls }, phases) => {
    if (mqttUrls === undefined) return undefined
    const options = { username: 'guest', password: 'guest', ca: readFileSync(present(tls.authority)) }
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
