/** The workloads by the names that the command line accepts. Each has a test file of the same name in `test/sim`. */
import { present } from '@warren/kernel'
import { BackupRun } from './backup/backup-run.ts'
import { CarriedRun } from './carried/carried-run.ts'
import { FIRST_GROUPED_SEED } from './cluster/groups/node-groups.ts'
import { CombinedRun } from './combined/combined-run.ts'
import { CommitRun } from './commits/commit-run.ts'
import { ExpiryRun } from './expiry/expiry-run.ts'
import { DiskRun } from './formation/disk-run.ts'
import { FormationRun } from './formation/formation-run.ts'
import { MembersRun } from './members/members-run.ts'
import { MetadataRun } from './metadata/metadata-run.ts'
import { MirrorRun } from './mirror/mirror-run.ts'
import { MqttMergeRun } from './mqtt/mqtt-merge-run.ts'
import { MqttRun } from './mqtt/mqtt-run.ts'
import { PairRun } from './pair/pair-run.ts'
import { FIRST_SLICED_SEED } from './process/sliced-commands.ts'
import { RaftRun } from './raft/raft-run.ts'
import { RetentionRun } from './retention/retention-run.ts'
import { SalvageRun } from './salvage/salvage-run.ts'
import { ServiceRun } from './service/service-run.ts'
import { StallRun } from './stalls/stall-run.ts'
import { StandbyRun } from './standby/standby-run.ts'
import { StreamRun } from './streams/stream-run.ts'
import { TransactionalRun } from './transactional/transactional-run.ts'
import { UnconfirmedRun } from './unconfirmed/unconfirmed-run.ts'
import { blockStartOf } from './world/conditions.ts'

export type Report = { readonly [name: string]: number | string }
type Run = { readonly mode: string; run(): Report | Promise<Report> }

/** The workloads that `sliced` runs in turn. */
const SLICED_KINDS = ['mirror', 'quorum', 'stalls', 'mqtt', 'stream', 'salvage', 'standby', 'commits', 'members']
/** The workloads that `groups` runs in turn. */
const GROUPED_KINDS = ['mirror', 'quorum', 'maintenance', 'stream', 'mqtt', 'salvage', 'changed', 'transactional']

/** Runs other workloads with the seeds from `firstSeed` on, which select a variant of the cluster. */
function inTurn(kinds: readonly string[], firstSeed: number): (seed: number, traceEvents: number) => Run {
  return (seed, traceEvents) => {
    const kind = present(kinds[seed % kinds.length])
    const blockStart = blockStartOf(seed)
    const run = present(WORKLOADS[kind])(
      firstSeed + blockStart + Math.floor((seed - blockStart) / kinds.length),
      traceEvents,
    )
    return { mode: kind, run: () => run.run() }
  }
}

export const WORKLOADS: Readonly<Record<string, (seed: number, traceEvents: number) => Run>> = {
  raft: (seed, traceEvents) => ({ mode: 'raft', run: () => new RaftRun(seed, traceEvents).run() }),
  metadata: (seed, traceEvents) => {
    const run = new MetadataRun(seed, traceEvents)
    return { mode: run.plan.mode, run: () => run.run() }
  },
  mirror: (seed, traceEvents) => ({ mode: 'mirror', run: () => new MirrorRun(seed, { traceEvents }).run() }),
  quorum: (seed, traceEvents) => ({
    mode: 'quorum',
    run: () => new MirrorRun(seed, { traceEvents, isQuorum: true }).run(),
  }),
  once: (seed, traceEvents) => ({
    mode: 'once',
    run: () => new MirrorRun(seed, { traceEvents, isQuorum: seed % 2 === 0, isRepeating: true }).run(),
  }),
  damaged: (seed, traceEvents) => ({
    mode: 'damaged',
    run: () => new MirrorRun(seed, { traceEvents, isQuorum: seed % 3 === 0, isRotting: true }).run(),
  }),
  changed: (seed, traceEvents) => ({
    mode: 'changed',
    run: () => new MirrorRun(seed, { traceEvents, isChanging: true }).run(),
  }),
  zones: (seed, traceEvents) => {
    const run =
      seed % 3 === 0
        ? new StreamRun(seed, traceEvents, { isZoned: true })
        : new MirrorRun(seed, { traceEvents, isQuorum: seed % 3 === 1, isZoned: true })
    return { mode: 'zones', run: () => run.run() }
  },
  maintenance: (seed, traceEvents) => {
    const options = { traceEvents, isQuorum: seed % 4 === 1, isChanging: seed % 8 === 2, isMaintained: true }
    const run = seed % 4 === 0 ? new StreamRun(seed, traceEvents, options) : new MirrorRun(seed, options)
    return { mode: 'maintenance', run: () => run.run() }
  },
  rate: (seed, traceEvents) => ({
    mode: 'rate',
    run: () => new MirrorRun(seed, { traceEvents, isQuorum: seed % 2 === 0, isRateLimited: true }).run(),
  }),
  unconfirmed: (seed, traceEvents) => new UnconfirmedRun(seed, traceEvents),
  expiry: (seed, traceEvents) => new ExpiryRun(seed, traceEvents),
  retention: (seed, traceEvents) => new RetentionRun(seed, traceEvents),
  carried: (seed, traceEvents) => ({ mode: 'carried', run: () => new CarriedRun(seed, traceEvents).run() }),
  combined: (seed, traceEvents) => {
    const run = new CombinedRun(seed, traceEvents)
    return { mode: run.faultMode, run: () => run.run() }
  },
  stream: (seed, traceEvents) => {
    const run = new StreamRun(seed, traceEvents)
    return { mode: run.faultMode, run: () => run.run() }
  },
  mqtt: (seed, traceEvents) => {
    const run = new MqttRun(seed, traceEvents)
    return { mode: run.faultMode, run: () => run.run() }
  },
  'mqtt-merge': (seed, traceEvents) => ({ mode: 'mqtt-merge', run: () => new MqttMergeRun(seed, traceEvents).run() }),
  backup: (seed, traceEvents) => {
    const run = new BackupRun(seed, traceEvents)
    return { mode: run.faultMode, run: () => run.run() }
  },
  transactional: (seed, traceEvents) => {
    const run = new TransactionalRun(seed, traceEvents)
    return { mode: run.faultMode, run: () => run.run() }
  },
  commits: (seed, traceEvents) => {
    const run = new CommitRun(seed, traceEvents)
    return { mode: run.mode, run: () => run.run() }
  },
  formation: (seed, traceEvents) => new FormationRun(seed, traceEvents),
  disks: (seed, traceEvents) => new DiskRun(seed, traceEvents),
  service: (seed, traceEvents) => new ServiceRun(seed, traceEvents),
  stalls: (seed, traceEvents) => ({ mode: 'stalls', run: () => new StallRun(seed, traceEvents).run() }),
  pair: (seed, traceEvents) => ({ mode: 'pair', run: () => new PairRun(seed, traceEvents).run() }),
  standby: (seed, traceEvents) => ({ mode: 'standby', run: () => new StandbyRun(seed, traceEvents).run() }),
  sliced: inTurn(SLICED_KINDS, FIRST_SLICED_SEED),
  groups: inTurn(GROUPED_KINDS, FIRST_GROUPED_SEED),
  members: (seed, traceEvents) => ({ mode: 'members', run: () => new MembersRun(seed, traceEvents).run() }),
  salvage: (seed, traceEvents) => ({ mode: 'salvage', run: () => new SalvageRun(seed, traceEvents).run() }),
}
