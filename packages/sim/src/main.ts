/**
 * The long form: `npm run sim -- --kind metadata --seeds 1000 --from 1`. Prints what the runs came to; the status is 1 when a seed
 * failed, or none was run.
 */

import { parseArgs } from 'node:util'
import { type Report, WORKLOADS } from './workloads.ts'
import { CONDITIONS, firstSeedWith, isCondition } from './world/conditions.ts'
import { TRACE_EVENTS } from './world/trace.ts'
import { SimulationError } from './world/world.ts'

const USAGE = `Usage: npm run sim -- [--kind KIND] [--seeds N] [--from SEED] [--mode MODE] [--with LIST] [--trace N] [--failures N]
KIND is one of these, or all (the default):
  raft       bare Raft nodes
  metadata   changes of the metadata and the membership, in all partition modes (alias: stored)
  mirror     mirrored queues
  quorum     quorum queues
  once       both queue types with deduplication
  damaged    both queue types on disks that corrupt data
  changed    both queue types while they are changed in place
  groups     other workloads, on machines with several nodes
  zones      queues and streams whose replicas move between zones and are rebuilt
  maintenance  queues and streams that operators move to other nodes, and pause
  rate         mirrored and quorum queues with a limit on their delivery rate
  unconfirmed  publishers without confirms, under faults and overlapping moves
  carried    delayed messages, and messages that operators move
  combined   AMQP clients on queues with random combinations of features
  stream     streams with publishers, readers and a consumer group
  mqtt       MQTT devices with persistent sessions, QoS 2 and retained messages
  mqtt-merge  MQTT devices that move between the sides of a partition
  transactional  a transactional exchange whose producers crash
  commits    AMQP transactions that consume from and publish to several queues
  backup     a backup under traffic, and its restore
  salvage    both sides of a partition continue, and one wins
  expiry     queues that expire without losing messages
  retention  messages without a target, within and beyond the node's limit
  service    clients stay connected through a stall, random faults or a rate limit
  stalls     nodes stall for less and for more than the two timeouts
  standby    a standby site: outages, switchovers, promotions and the old site's return
  disks      one of three disks is empty, restored from a snapshot, or returns
  formation  peer discovery and join scripts: restarts, empty disks and an added node
  members    nodes join and leave under operator commands
--seeds: default 100, starting at 1. --mode: only the seeds with that partition handling (metadata) or those
faults (mqtt, combined, stream, transactional, commits, backup, unconfirmed: none, crashes, all-faults; for commits also pair and trio).
--with: takes seeds that have exactly these conditions: all, none, or a comma-separated list of
${CONDITIONS.join(', ')}. Other seeds draw their conditions.
--trace: the last N events of a failure, default ${TRACE_EVENTS}. --failures: goes on until N seeds failed, default 3.`

const options = readOptions()

function readOptions() {
  const { kind, mode, with: conditions, seeds, from, trace, failures } = parse()
  const kinds = kind === 'all' ? Object.keys(WORKLOADS) : [kind === 'stored' ? 'metadata' : kind]
  const numbers = {
    seeds: Number(seeds),
    from: Number(from) + (conditions === undefined ? 0 : firstSeedOf(conditions)),
    traceEvents: Number(trace),
    failuresMax: Number(failures),
  }
  const areCounts = Object.values(numbers).every((number) => Number.isSafeInteger(number) && number >= 0)
  return areCounts && kinds.every((each) => Object.hasOwn(WORKLOADS, each)) ? { kinds, mode, ...numbers } : refuse()
}

function firstSeedOf(list: string): number {
  if (list === 'all') return firstSeedWith(CONDITIONS)
  const names = list === 'none' ? [] : list.split(',')
  return names.every(isCondition) ? firstSeedWith(names) : refuse()
}

function parse() {
  try {
    return parseArgs({
      options: {
        kind: { type: 'string', default: 'all' },
        mode: { type: 'string', default: 'all' },
        with: { type: 'string' },
        seeds: { type: 'string', default: '100' },
        from: { type: 'string', default: '1' },
        trace: { type: 'string', default: String(TRACE_EVENTS) },
        failures: { type: 'string', default: '3' }, // Enough to see whether it is one cause.
      },
    }).values
  } catch {
    return refuse()
  }
}

function refuse(): never {
  console.error(USAGE)
  process.exit(64)
}

/** Of all the runs of a kind. */
class Totals {
  readonly #sums = new Map<string, number>()
  readonly #modes = new Map<string, { done: number; failed: number; recoveryMsMax: number }>()
  done = 0

  add(mode: string, report: Report | undefined): void {
    const known = this.#modes.get(mode) ?? { done: 0, failed: 0, recoveryMsMax: 0 }
    this.#modes.set(mode, known)
    if (report === undefined) known.failed += 1
    else known.done += 1
    if (report === undefined) return
    this.done += 1
    known.recoveryMsMax = Math.max(known.recoveryMsMax, Number(report['recoveryMs'] ?? 0))
    for (const [name, value] of Object.entries(report)) {
      if (typeof value === 'number' && name !== 'seed') this.#sums.set(name, (this.#sums.get(name) ?? 0) + value)
    }
  }

  print(): void {
    for (const [name, value] of this.#sums) {
      // Some rows of the table of causes are used so rarely that their average would be 0.
      const amount = name.startsWith('row ')
        ? `${value} in all`
        : `${(value / Math.max(this.done, 1)).toFixed(1)} a run`
      console.log(`  ${name.padEnd(16)} ${amount}`)
    }
    for (const [mode, { done, failed, recoveryMsMax }] of this.#modes) {
      console.log(
        `  ${mode.padEnd(16)} ${done} hold, ${failed} failed; recovery at most ${Math.round(recoveryMsMax)} ms`,
      )
    }
  }
}

/** Whether any seed was run, and whether one of them failed. */
async function runKind(kind: string): Promise<{ readonly hasRun: boolean; readonly hasFailed: boolean }> {
  const { from, seeds, mode, traceEvents, failuresMax } = options
  const startMs = performance.now()
  const totals = new Totals()
  const failed: number[] = []
  for (let seed = from; seed < from + seeds && failed.length < failuresMax; seed += 1) {
    const run = WORKLOADS[kind]?.(seed, traceEvents)
    if (run === undefined || (mode !== 'all' && run.mode !== mode)) continue
    try {
      totals.add(run.mode, await run.run())
    } catch (error) {
      failed.push(seed)
      totals.add(run.mode, undefined)
      console.log(error instanceof SimulationError ? error.message : error)
      if (error instanceof SimulationError && error.cause instanceof Error) console.log(error.cause.stack)
      console.log(`To repeat this run: npm run sim -- --kind ${kind} --from ${seed} --seeds 1`)
    }
  }
  const seconds = (performance.now() - startMs) / 1000
  console.log(
    `${kind}: ${totals.done} seeds from ${from} hold, failed: ${failed.join(' ') || 'none'}; ${seconds.toFixed(1)} s`,
  )
  totals.print()
  return { hasRun: totals.done + failed.length > 0, hasFailed: failed.length > 0 }
}

let hasAnyRun = false
for (const kind of options.kinds) {
  const { hasRun, hasFailed } = await runKind(kind)
  hasAnyRun ||= hasRun
  if (hasFailed) process.exitCode = 1
}
if (!hasAnyRun) process.exitCode = 1
