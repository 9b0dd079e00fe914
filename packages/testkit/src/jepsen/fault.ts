// The faults of the queue workload and their recovery.
import { assertNever, present, type SeededRandom } from '@warren/kernel'
import { pause } from '../chaos/chaos-clients.ts'
import type { HardwareFaults } from '../hardware/index.ts'
import { type Cut, chooseCut, shuffled, split } from '../network/cut.ts'
import { expectedReactions, type Mode } from '../network/expectation.ts'
import type { ClusterUnderTest } from './cluster-under-test.ts'

export const FAULT_KINDS = ['kill', 'freeze', 'halves', 'isolate', 'bridge', 'one-way', 'whole-kill'] as const
/** One node's disk degrades, and then another node loses power. */
export const DISK_FAULT_KINDS = ['slow-disk', 'hung-disk'] as const
export type FaultKind = (typeof FAULT_KINDS)[number] | (typeof DISK_FAULT_KINDS)[number]

const SLOW_SYNC_MS = [50, 500, 3_000]
/** The power fails before, while or after the cluster moves its leaders and sync sets off the degraded node. */
const POWER_FAILURE_MS_MAX = 12_000

interface DiskFault {
  readonly degraded: number
  readonly faults: HardwareFaults
  readonly unpowered: number
  readonly powerFailureMs: number
}

export interface Fault {
  readonly kind: FaultKind
  readonly text: string
  readonly cut: Cut | undefined
  readonly killed: readonly number[]
  readonly frozen: readonly number[]
  readonly disk?: DiskFault
  /** The nodes that must keep serving. Undefined if the nodes' views differ too much to predict that. */
  readonly serving: readonly number[] | undefined
}

/** A bridge needs nodes on both sides of the shared node, and more than one on a side. */
export function faultKinds(nodes: number): readonly FaultKind[] {
  return FAULT_KINDS.filter((kind) => kind !== 'bridge' || nodes >= 4)
}

export function isDiskFault(kind: FaultKind): boolean {
  return DISK_FAULT_KINDS.some((each) => each === kind)
}

export function chooseFault(kind: FaultKind, options: { mode: Mode; nodes: number; random: SeededRandom }): Fault {
  const { nodes, random } = options
  const all = Array.from({ length: nodes }, (_, i) => i + 1)
  switch (kind) {
    case 'kill':
    case 'freeze': {
      const victim = 1 + random.below(nodes)
      const text = `${victim} is ${kind === 'kill' ? 'killed' : 'frozen'}`
      return { ...downFault(kind, text, all, [victim]), serving: serving(options, downCut(kind, victim, all)) }
    }
    case 'whole-kill':
      return { ...downFault(kind, 'all are killed', all, all), serving: [] }
    case 'halves': {
      const order = shuffled(all, random)
      const middle = Math.floor(nodes / 2)
      return cutFault(kind, split('split', [order.slice(0, middle), order.slice(middle)]), options)
    }
    case 'isolate':
    case 'bridge':
    case 'one-way':
      return cutFault(kind, chooseCut(kind, nodes, random), options)
    case 'slow-disk':
    case 'hung-disk':
      return diskFault(kind, all, random)
    default:
      return assertNever(kind)
  }
}

export async function inject(cluster: ClusterUnderTest, fault: Fault): Promise<void> {
  if (fault.cut !== undefined) await cluster.cut(fault.cut)
  for (const number of fault.frozen) cluster.node(number).signal('SIGSTOP')
  await Promise.all(fault.killed.map((number) => cluster.node(number).kill()))
  if (fault.disk === undefined) return
  const disks = present(cluster.disks)
  disks.degrade(fault.disk.degraded, fault.disk.faults)
  await pause(fault.disk.powerFailureMs)
  await disks.losePower(fault.disk.unpowered)
}

/** Ends the fault without waiting for recovery. */
export async function repair(cluster: ClusterUnderTest, fault: Fault): Promise<void> {
  if (fault.cut !== undefined) await cluster.heal()
  for (const number of fault.frozen) cluster.node(number).signal('SIGCONT')
  for (const number of fault.killed) cluster.start(number)
  if (fault.disk === undefined) return
  present(cluster.disks).degrade(fault.disk.degraded, {})
  await cluster.plug(fault.disk.unpowered)
  cluster.start(fault.disk.unpowered)
}

function diskFault(kind: FaultKind, all: readonly number[], random: SeededRandom): Fault {
  const order = shuffled([...all], random)
  const [degraded, unpowered] = [present(order[0]), present(order[1])]
  const syncMs = present(SLOW_SYNC_MS[random.below(SLOW_SYNC_MS.length)])
  const [faults, state] = kind === 'hung-disk' ? [{ isHung: true }, 'hangs'] : [{ syncMs }, `syncs in ${syncMs} ms`]
  const powerFailureMs = random.below(POWER_FAILURE_MS_MAX)
  const text = `the disk of ${degraded} ${state}, and ${unpowered} loses power ${powerFailureMs} ms later`
  const disk = { degraded, faults, unpowered, powerFailureMs }
  return { kind, text, disk, cut: undefined, killed: [], frozen: [], serving: undefined }
}

function downFault(kind: FaultKind, text: string, all: readonly number[], victims: readonly number[]) {
  const isFreeze = kind === 'freeze'
  const [killed, frozen] = isFreeze ? [[], victims] : [victims, []]
  return { kind, text, cut: undefined, killed, frozen, serving: all.filter((node) => !victims.includes(node)) }
}

function cutFault(kind: FaultKind, cut: Cut, options: { mode: Mode; nodes: number }): Fault {
  return { kind, cut, text: cut.text, killed: [], frozen: [], serving: serving(options, cut) }
}

/** The other nodes react in the same way to a node that is isolated and to one that is frozen. */
function downCut(kind: 'kill' | 'freeze', victim: number, all: readonly number[]): Cut {
  return { ...split(kind === 'kill' ? 'crash' : 'isolate', [[victim], all.filter((node) => node !== victim)]), victim }
}

function serving({ mode, nodes }: { mode: Mode; nodes: number }, cut: Cut): number[] | undefined {
  const expected = expectedReactions(mode, nodes, cut)
  if (expected === undefined) return undefined
  return [...expected].filter(([, reactions]) => reactions.includes('serves')).map(([node]) => node)
}
