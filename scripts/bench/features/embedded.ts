// The `embedded` benchmark: what a test waits for with an embedded broker, beside a start of RabbitMQ.
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { freePort } from '@warren/testkit/nodes'
import { RabbitmqNode, rabbitmqInstalled } from '@warren/testkit/rabbitmq'
import { exitOnSignals, readFlags, wholeNumber } from '../../command-line.ts'
import type { Duration, EmbeddedSample } from './embedded-sample.ts'

const USAGE = `Usage: npm run bench -- embedded [OPTIONS]
  --samples N   new processes of each broker (default 5)
  --queues N    durable queues in the definitions, each with a binding (default 100)
  --alone       without RabbitMQ`
/** The unit of the CPU times in /proc. */
const TICK_MS = 10

const flags = readFlags(USAGE, {
  samples: { type: 'string', default: '5' },
  queues: { type: 'string', default: '100' },
  alone: { type: 'boolean', default: false },
})
const sampleCount = wholeNumber(flags.samples, { min: 1, max: 100, usage: USAGE })
const names = Array.from(
  { length: wholeNumber(flags.queues, { min: 1, max: 10_000, usage: USAGE }) },
  (_, at) => `q${at}`,
)

exitOnSignals()
const folder = mkdtempSync(join(tmpdir(), 'warren-embedded-bench-'))
process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
const file = join(folder, 'definitions.json')
const common = { vhost: '/', arguments: {} }
const binding = { ...common, source: 'amq.fanout', destination_type: 'queue', routing_key: '' }
writeFileSync(
  file,
  JSON.stringify({
    vhosts: [{ name: '/' }],
    queues: names.map((name) => ({ ...common, name, durable: true, auto_delete: false })),
    bindings: names.map((destination) => ({ ...binding, destination })),
  }),
)

const rows = new Map<string, Duration[]>()
const record = (row: string, durations: readonly Duration[]): void => void rows.getOrInsert(row, []).push(...durations)
const entry = pathToFileURL(join(process.env['WARREN_BUNDLE'] ?? '', 'index.js')).href
for (let sample = 0; sample < sampleCount; sample += 1) {
  const words = [join(import.meta.dirname, 'embedded-sample.ts'), entry, file]
  const taken: EmbeddedSample = JSON.parse(execFileSync(process.execPath, words, { encoding: 'utf8' }))
  record('Warren: import and first start', [taken.firstStart])
  record('Warren: a later start', taken.laterStarts)
  record('Warren: reset', taken.resets)
  if (!flags.alone && rabbitmqInstalled()) await startRabbitmq()
}
console.log(`Medians with ${names.length} queues; the range of the elapsed time is in parentheses.`)
for (const [row, durations] of rows) {
  const elapsed = durations.map(({ elapsedMs }) => elapsedMs)
  const range = `${Math.min(...elapsed).toFixed(1)} to ${Math.max(...elapsed).toFixed(1)}`
  console.log(
    `${row.padEnd(32)} ${median(elapsed)} ms (${range}), CPU time ${median(durations.map(({ cpuMs }) => cpuMs))} ms`,
  )
}

async function startRabbitmq(): Promise<void> {
  const node = new RabbitmqNode({
    name: `embedded-bench-${process.pid}@localhost`,
    amqpPort: await freePort(),
    distributionPort: await freePort(),
    folder: join(folder, 'rabbitmq'),
    settings: [`load_definitions = ${file}`],
  })
  const kill = (): void => node.signal('SIGKILL')
  process.once('exit', kill)
  const startedMs = performance.now()
  await node.start()
  const elapsedMs = performance.now() - startedMs
  record(`RabbitMQ ${node.release}: start`, [{ elapsedMs, cpuMs: cpuMsOf(node.processId) }])
  await node.kill()
  process.off('exit', kill)
}

function cpuMsOf(processId: number | undefined): number {
  if (process.platform !== 'linux') return Number.NaN
  const fields = readFileSync(`/proc/${processId}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? []
  return TICK_MS * (Number(fields[11]) + Number(fields[12])) // utime and stime, in proc(5).
}

function median(values: readonly number[]): string {
  return (values.toSorted((a, b) => a - b)[values.length >> 1] ?? Number.NaN).toFixed(1)
}
