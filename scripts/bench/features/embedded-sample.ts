// One sample of the `embedded` benchmark, in a process of its own as a test file has. It prints the durations as JSON.
// Its arguments are the URL of the bundle's entry point and a definitions file.
import { readFileSync } from 'node:fs'
import type { StartBroker } from '@warren/server'
import { connect } from 'amqplib'

export interface Duration {
  readonly elapsedMs: number
  /** Of all threads. */
  readonly cpuMs: number
}

export interface EmbeddedSample {
  readonly firstStart: Duration
  readonly laterStarts: readonly Duration[]
  readonly resets: readonly Duration[]
}

const RESETS = 30
const LATER_STARTS = 5

const [entry = '', file = ''] = process.argv.slice(2)
const definitions = JSON.parse(readFileSync(file, 'utf8'))
const start = async (): ReturnType<StartBroker> => (await import(entry)).startBroker({ definitions })

const [broker, firstStart] = await measure(start)
const connection = await connect(broker.url)
const channel = await connection.createConfirmChannel()
const resets: Duration[] = []
for (let round = 0; round < RESETS; round += 1) {
  channel.publish('amq.fanout', '', Buffer.alloc(1024), { persistent: true })
  await channel.waitForConfirms()
  if ((await channel.checkQueue('q0')).messageCount !== 1) throw new Error('the reset has not restored an empty queue')
  resets.push((await measure(broker.reset))[1])
}
await connection.close()
await broker.stop()

const laterStarts: Duration[] = []
for (let round = 0; round < LATER_STARTS; round += 1) {
  const [later, duration] = await measure(start)
  laterStarts.push(duration)
  await later.stop()
}
console.log(JSON.stringify({ firstStart, laterStarts, resets } satisfies EmbeddedSample))

async function measure<Value>(action: () => Promise<Value>): Promise<[Value, Duration]> {
  const [startedMs, before] = [performance.now(), process.cpuUsage()]
  const value = await action()
  const { user, system } = process.cpuUsage(before)
  return [value, { elapsedMs: performance.now() - startedMs, cpuMs: (user + system) / 1000 }]
}
