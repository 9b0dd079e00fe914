// The `memory` benchmark: the resident memory of Warren and RabbitMQ when idle, under load, and a minute after the load.
// Each pair has brokers of its own. They are loaded one at a time, so their minutes of waiting overlap. It then measures
// the CPU time of the idle brokers.
import { setTimeout as sleep } from 'node:timers/promises'
import { processTreeMs, residentMib } from '@warren/testkit/nodes'
import { rabbitmqInstalled } from '@warren/testkit/rabbitmq'
import { readFlags, stop, wholeNumber } from '../../command-line.ts'
import { withRange } from './report.ts'
import { takeSample } from './sample.ts'
import { SCENARIOS } from './scenarios.ts'
import { type System, startRabbitmq, startWarren } from './systems.ts'

/** Both brokers release the memory of their start within this time. */
const IDLE_MS = 45_000
const AFTER_LOAD_MS = 60_000
/** The kernel reports CPU time in steps of 10 ms, and an idle broker takes a few milliseconds per second. */
const IDLE_CPU_SECONDS = 40
const MOMENTS = ['idle', 'at the end of the load', 'a minute after the load'] as const
const LOADS = SCENARIOS.filter(({ nodes }) => nodes === 1)

const USAGE = `Usage: npm run bench -- memory [OPTIONS]
  --pairs N    pairs of brokers, which all run at the same time (default 5, at most 20)
  --seconds N  length of each broker's load (default 4)
  --load NAME  one of ${LOADS.map(({ name }) => name).join(', ')} (default persistent)
  --alone      without RabbitMQ`
const flags = readFlags(USAGE, {
  pairs: { type: 'string', default: '5' },
  seconds: { type: 'string', default: '4' },
  load: { type: 'string', default: 'persistent' },
  alone: { type: 'boolean', default: false },
})
const pairs = wholeNumber(flags.pairs, { min: 1, max: 20, usage: USAGE })
const seconds = wholeNumber(flags.seconds, { min: 1, max: 1000, usage: USAGE })
const scenario = LOADS.find(({ name }) => name === flags.load) ?? stop(USAGE)

interface Broker {
  readonly system: System
  /** By the index in `MOMENTS`. */
  readonly mib: Promise<number>[]
}

const [ours, theirs]: [Broker[], Broker[]] = [[], []]
try {
  for (let pair = 0; pair < pairs; pair += 1) {
    if (!flags.alone && rabbitmqInstalled()) theirs.push(idle(await startRabbitmq(1, `memory${pair}-`)))
    ours.push(idle(await startWarren(1)))
  }
  for (const { system, mib } of ours.flatMap((own, pair) => [...theirs.slice(pair, pair + 1), own])) {
    await mib[0]
    await takeSample(scenario, system, seconds)
    mib.push(residentAfter(system, 0), residentAfter(system, AFTER_LOAD_MS))
  }
  console.log(`Resident memory in MiB; ${pairs} pairs with ${seconds} s of ${scenario.name}: ${scenario.text}`)
  for (const [moment, text] of MOMENTS.entries())
    printRow(text, await figuresOf(ours, moment), await figuresOf(theirs, moment), 0)

  console.log('CPU time in ms per second')
  const [own, other] = await Promise.all([Promise.all(ours.map(idleCpuMs)), Promise.all(theirs.map(idleCpuMs))])
  printRow('idle', own, other, 1)
} finally {
  await Promise.all([...ours, ...theirs].map(({ system }) => system.stop()))
}

function printRow(text: string, own: readonly number[], other: readonly number[], digits: number): void {
  const ratios = other.map((figure, pair) => figure / (own[pair] ?? Number.NaN))
  const peer = `  ${theirs[0]?.system.name} ${withRange(other, digits)}  ratio ${withRange(ratios, 2)}`
  console.log(`  ${text.padEnd(24)} Warren ${withRange(own, digits)}${other.length > 0 ? peer : ''}`)
}

async function idleCpuMs({ system }: Broker): Promise<number> {
  const beforeMs = processTreeMs(system.processIds())
  await sleep(IDLE_CPU_SECONDS * 1000)
  return (processTreeMs(system.processIds()) - beforeMs) / IDLE_CPU_SECONDS
}

function idle(system: System): Broker {
  return { system, mib: [residentAfter(system, IDLE_MS)] }
}

async function residentAfter(system: System, delayMs: number): Promise<number> {
  await sleep(delayMs)
  return residentMib(system.processIds()[0] ?? 0)
}

function figuresOf(brokers: readonly Broker[], moment: number): Promise<number[]> {
  return Promise.all(brokers.map(({ mib }) => mib[moment] ?? Number.NaN))
}
