// `npm run bench -- scale`: measures metadata at scale. It compares the declare rate on three nodes with RabbitMQ 3.10,
// if that is installed. It then measures Warren with 10,000 queues, 50,000 bindings and 1,000 users, the cost of
// monitoring such a node with 2,000 connections, the response times of the console, and leader changes with many queues
// or a large backlog.
import { median } from '@warren/testkit/operator'
import { readFlags, stop, wholeNumber } from '../command-line.ts'
import { atSize, type SizeReport } from './at-size.ts'
import { type ConsoleReport, consoles } from './consoles.ts'
import { declareRates, type RateReport, type RateSample } from './declare-rates.ts'
import { changesOfBacklog, type FailoverReport, failoverOfMany } from './failover.ts'
import { longest, phaseLine } from './stall-watch.ts'
import { type Answered, idleCost, watched } from './watched.ts'

const RATIO_MIN = 5
const JOIN_SECONDS_MAX = 10
const STALL_MS_MAX = 100
const FAILOVER_MS_MAX = 1000
/**
 * The p99 targets in ms for requests that are polled. Each must stall the node for less than `WATCHED_STALL_MS_MAX`.
 */
const WATCHED_TARGETS: Readonly<Record<string, number>> = { '/api/queues?page=1': 100, '/metrics': 300 }
const WATCHED_STALL_MS_MAX = 50
const IDLE_BYTES_MAX = 15 * 1024 * 1024
/** The targets for a list in the console, in any sort order. */
const CONSOLE_TARGETS = { answerMs: 150, clickMs: 500, packedBytes: 15_000, heldMs: 10 }

const USAGE = `Usage: npm run bench -- scale [--only rates|size|watched|consoles|failover|backlog] [--pairs N] [--seconds N] [--queues N]
  [--bindings N] [--users N] [--connections N] [--millions N] [--failovers N]
Each N is 1 to 1,000,000; default 5 pairs of 6 seconds, 10,000 queues, 50,000 bindings, 1,000 users, 2,000 connections,
a backlog of 3 million messages, and 1 failover each of a node that leads a third and all of the queues`

const values = readFlags(USAGE, {
  only: { type: 'string' },
  pairs: { type: 'string', default: '5' },
  seconds: { type: 'string', default: '6' },
  queues: { type: 'string', default: '10000' },
  bindings: { type: 'string', default: '50000' },
  users: { type: 'string', default: '1000' },
  connections: { type: 'string', default: '2000' },
  failovers: { type: 'string', default: '1' },
  millions: { type: 'string', default: '3' },
})
const count = (text: string): number => wholeNumber(text, { min: 1, max: 1_000_000, usage: USAGE })
const PARTS = ['rates', 'size', 'watched', 'consoles', 'failover', 'backlog']
if (values.only !== undefined && !PARTS.includes(values.only)) stop(USAGE)
const isAsked = (part: string): boolean => values.only === undefined || values.only === part

if (isAsked('rates')) {
  const pairs = count(values.pairs)
  const seconds = count(values.seconds)
  for (const report of await declareRates({ pairs, seconds })) printRates(report)
}
if (isAsked('size')) {
  printSize(
    await atSize({
      queues: count(values.queues),
      bindings: count(values.bindings),
      users: count(values.users),
    }),
  )
}

if (isAsked('watched')) {
  const answers = await watched({ queues: count(values.queues), connections: count(values.connections) })
  printWatched(answers, await idleCost())
}

if (isAsked('consoles')) {
  printConsoles(await consoles({ queues: count(values.queues), connections: count(values.connections) }))
}

if (isAsked('failover')) {
  for (let run = 0; run < count(values.failovers); run += 1) {
    for (const led of ['a third', 'all'] as const) printFailover(await failoverOfMany(count(values.queues), led))
  }
}

if (isAsked('backlog')) {
  const phases = await changesOfBacklog(count(values.millions) * 1_000_000)
  console.log(`\nWarren, three nodes, one quorum queue with ${values.millions} million messages`)
  for (const phase of phases) console.log(phaseLine(phase))
}

function printFailover({ failoverMs, logLines, phase }: FailoverReport): void {
  const { wallMs, cpuMs } = longest(phase.stalls)
  console.log(`\nWarren, three nodes, ${phase.phase}`)
  console.log(
    `  failover: ${failoverMs.toFixed(0)} ms ${verdict(failoverMs <= FAILOVER_MS_MAX, `${FAILOVER_MS_MAX} ms`)}`,
  )
  console.log(
    `  longest stall: ${wallMs} ms, CPU time ${cpuMs} ms ${verdict(wallMs <= STALL_MS_MAX, `${STALL_MS_MAX} ms`)}`,
  )
  console.log(`  log lines: ${logLines}`)
}

function printConsoles({ lists, calls, idleHeldMs, shares }: ConsoleReport): void {
  const { answerMs, clickMs, packedBytes, heldMs } = CONSOLE_TARGETS
  console.log('\nWarren, one node, 100 queues in the console')
  for (const one of lists)
    console.log(
      `  by ${one.column}: answered in ${one.answerMs.toFixed(0)} ms ${verdict(one.answerMs <= answerMs, `${answerMs} ms`)},` +
        ` ${(one.packedBytes / 1000).toFixed(1)} kB ${verdict(one.packedBytes <= packedBytes, `${packedBytes / 1000} kB`)},` +
        ` ${one.clickMs.toFixed(0)} ms after the click on the screen ${verdict(one.clickMs <= clickMs, `${clickMs} ms`)},` +
        ` another client waits ${one.heldMs} ms ${verdict(one.heldMs <= heldMs, `${heldMs} ms`)}`,
    )
  console.log(`  without requests it waits ${idleHeldMs} ms`)
  for (const one of calls)
    console.log(
      `  ${one.path}: ${one.answerMs.toFixed(0)} ms, ${(one.packedBytes / 1000).toFixed(1)} kB, another client waits ${one.heldMs} ms ${verdict(one.heldMs <= heldMs, `${heldMs} ms`)}`,
    )
  const [without, watched] = [shares.without, shares.watched].map((share) => (share * 100).toFixed(1))
  console.log(
    `  with 20 open consoles the node takes ${watched} % of a core, without them ${without} % (target: 2 % more)`,
  )
}

function printWatched(answers: readonly Answered[], idleBytes: number): void {
  console.log('\nWarren, one node, watched')
  for (const { path, p50Ms, p99Ms, bytes, processorMs, phase } of answers) {
    const { wallMs, cpuMs } = longest(phase.stalls)
    const target = WATCHED_TARGETS[path]
    const held = `node stalled for at most ${wallMs} ms, CPU time ${cpuMs} ms`
    console.log(
      `  ${path}: p50 ${p50Ms.toFixed(0)} ms, p99 ${p99Ms.toFixed(0)} ms, processor ${processorMs.toFixed(1)} ms, ${(bytes / 1024).toFixed(0)} KiB; ${held}` +
        (target === undefined
          ? ''
          : ` ${verdict(p99Ms <= target, `${target} ms`)} ${verdict(cpuMs <= WATCHED_STALL_MS_MAX, `${WATCHED_STALL_MS_MAX} ms`)}`),
    )
  }
  console.log(`  memory of an idle API: ${mib(idleBytes)} ${verdict(idleBytes <= IDLE_BYTES_MAX, mib(IDLE_BYTES_MAX))}`)
}

function printRates({ form, systems }: RateReport): void {
  console.log(`\ndurable queues declared, three nodes, ${form}`)
  for (const { name, samples } of systems) {
    const rates = samples.map(({ declaresPerSecond }) => declaresPerSecond)
    const share = median(samples.map(({ clientShare }) => clientShare))
    const cpuMs = median(samples.map(({ brokerCpuMsPerDeclare }) => brokerCpuMsPerDeclare))
    console.log(
      `  ${name.padEnd(14)} ${median(rates).toFixed(0).padStart(7)} /s (${Math.min(...rates).toFixed(0)}-${Math.max(...rates).toFixed(0)})` +
        `  client ${share.toFixed(2)} cores, nodes together ${cpuMs.toFixed(2)} ms CPU a declare`,
    )
  }
  const [ours, theirs] = systems
  if (ours === undefined || theirs === undefined) return
  const ratio = median(ours.samples.map((sample, i) => ratioOf(sample, theirs.samples[i])))
  console.log(
    `  median of ${ours.samples.length} pairs' ratios: ${ratio.toFixed(1)}x ${verdict(ratio >= RATIO_MIN, `${RATIO_MIN}x`)}`,
  )
}

function printSize({ phases, files, joinSeconds }: SizeReport): void {
  console.log('\nWarren, three nodes (a fourth joins)')
  for (const phase of phases) console.log(phaseLine(phase))
  const { wallMs, cpuMs } = longest(phases.flatMap(({ stalls }) => stalls))
  const bound = `${STALL_MS_MAX} ms`
  const standstillMs = Math.max(...phases.map((phase) => phase.standstillMs))
  console.log(`  longest by the clock: ${wallMs} ms ${verdict(wallMs <= STALL_MS_MAX, bound)}`)
  console.log(`  longest by CPU time: ${cpuMs} ms ${verdict(cpuMs <= STALL_MS_MAX, bound)}`)
  console.log(`  the machine itself stood still for up to ${standstillMs} ms, which counts for both`)
  console.log(
    `  joined in ${joinSeconds.toFixed(2)} s ${verdict(joinSeconds < JOIN_SECONDS_MAX, `${JOIN_SECONDS_MAX} s`)}`,
  )
  const { largestBytes, endBytes, snapshotBytes, entriesAtEnd, compactions, boundBytes } = files
  console.log(
    `  Raft log: at most ${mib(largestBytes)}, at the end ${mib(endBytes)} with a snapshot of ${mib(snapshotBytes)} and ${entriesAtEnd} entries;` +
      ` ${compactions} compactions ${verdict(largestBytes <= boundBytes, mib(boundBytes))}`,
  )
}

function verdict(isReached: boolean, target: string): string {
  return `(target ${target}: ${isReached ? 'reached' : 'MISSED'})`
}

function ratioOf(ours: RateSample, theirs: RateSample | undefined): number {
  return theirs === undefined ? 0 : ours.declaresPerSecond / theirs.declaresPerSecond
}

function mib(bytes: number): string {
  return `${(bytes / 1024 / 1024).toFixed(1)} MiB`
}
