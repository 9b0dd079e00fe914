// The command line of `npm run jepsen`.
import {
  DISK_FAULT_KINDS,
  FAULT_KINDS,
  type FaultKind,
  SYSTEMS,
  type System,
  WORKLOAD_KINDS,
  type WorkloadKind,
} from '@warren/testkit/jepsen'
import { MODES, type Mode } from '@warren/testkit/network'
import { readFlags, stop, wholeNumber } from '../command-line.ts'

const BRIDGE_NODES_MIN = 4
/** RabbitMQ's names; it has no `auto`. */
const RABBITMQ_MODES: readonly Mode[] = ['ignore', 'pause_minority', 'autoheal']
const USAGE = `Usage: npm run jepsen -- [--system SYSTEM] [--mode MODE] [--nodes N] [--fault KIND] [--rounds ROUNDS] [--seed SEED]
       npm run jepsen -- --failover [--system SYSTEM] [--rounds ROUNDS]
SYSTEM is one of ${SYSTEMS.join(', ')}, or both (one after the other); default warren.
MODE is all or one of ${MODES.join(', ')}; default auto. RabbitMQ has ${RABBITMQ_MODES.join(', ')}.
N is 2 to 9; default 3.
KIND is mixed (all of them in turn; the default) or one of ${FAULT_KINDS.join(', ')} (a bridge needs 4 nodes).
  KIND can also be disks (both in turn), ${DISK_FAULT_KINDS.join(' or ')}: another node then loses power. These run on
  Warren only, and need a C compiler and loop devices.
ROUNDS: default 20. SEED: default 1.
--workloads LIST: the workloads beside the queue workload, on Warren only: all, none, or some of
  ${WORKLOAD_KINDS.join(',')}. The default is all, and none in a comparison with RabbitMQ.
--nodes-per-machine COUNT: makes each of the N nodes a node group, on Warren only; 1 to 4, default 1.
--io-threads COUNT: Warren's nodes move every client to one of this many I/O threads; 0 to 4, default 2.
--ticktime SECONDS: net_ticktime and failover_timeout of the nodes; default 5, as Warren has it (RabbitMQ's own default is 60).
--json FILE keeps the results, --logs the nodes' logs also when all is well.`

export interface Options {
  readonly isFailover: boolean
  readonly systems: readonly System[]
  readonly nodes: number
  readonly nodesPerMachine: number
  readonly ioThreads: number
  readonly fault: FaultKind | 'mixed' | 'disks'
  readonly workloads: readonly WorkloadKind[]
  readonly rounds: number
  readonly seed: number
  readonly ticktimeSeconds: number
  readonly json: string | undefined
  readonly keepsLogs: boolean
  modesOf(system: System): readonly Mode[]
}

function workloadsOf(list: string): readonly WorkloadKind[] {
  if (list === 'all') return WORKLOAD_KINDS
  if (list === 'none') return []
  return [...new Set(list.split(','))].map((name) => WORKLOAD_KINDS.find((kind) => kind === name) ?? stop(USAGE))
}

/** Exits on invalid options. */
export function readOptions(): Options {
  const flags = readFlags(USAGE, {
    system: { type: 'string', default: 'warren' },
    mode: { type: 'string', default: 'auto' },
    nodes: { type: 'string', default: '3' },
    'nodes-per-machine': { type: 'string', default: '1' },
    'io-threads': { type: 'string', default: '2' },
    fault: { type: 'string', default: 'mixed' },
    rounds: { type: 'string', default: '20' },
    seed: { type: 'string', default: '1' },
    ticktime: { type: 'string', default: '5' },
    workloads: { type: 'string' },
    json: { type: 'string' },
    logs: { type: 'boolean', default: false },
    failover: { type: 'boolean', default: false },
  })
  const numberOf = (text: string, min: number, max: number) => wholeNumber(text, { min, max, usage: USAGE })
  const modes = flags.mode === 'all' ? MODES : MODES.filter((each) => each === flags.mode)
  const systems = flags.system === 'both' ? SYSTEMS : SYSTEMS.filter((each) => each === flags.system)
  const fault =
    (['mixed', 'disks', ...FAULT_KINDS, ...DISK_FAULT_KINDS] as const).find((each) => each === flags.fault) ??
    stop(USAGE)
  const nodes = numberOf(flags.nodes, 2, 9)
  const nodesPerMachine = numberOf(flags['nodes-per-machine'], 1, flags.failover || flags.system !== 'warren' ? 1 : 4)
  const modesOf = (system: System) =>
    system === 'warren' ? modes : modes.filter((each) => RABBITMQ_MODES.includes(each))
  if (modes.length === 0 || systems.length === 0 || (fault === 'bridge' && nodes < BRIDGE_NODES_MIN)) stop(USAGE)
  if (['disks', ...DISK_FAULT_KINDS].includes(fault) && flags.system !== 'warren') stop(USAGE)
  if (!flags.failover && systems.some((system) => modesOf(system).length === 0)) stop(USAGE)
  return {
    isFailover: flags.failover,
    systems,
    modesOf,
    nodes,
    nodesPerMachine,
    ioThreads: numberOf(flags['io-threads'], 0, 4),
    fault,
    workloads: workloadsOf(flags.workloads ?? (systems.includes('rabbitmq') ? 'none' : 'all')),
    json: flags.json,
    keepsLogs: flags.logs,
    rounds: numberOf(flags.rounds, 1, 1_000),
    seed: numberOf(flags.seed, 0, 2 ** 31),
    ticktimeSeconds: numberOf(flags.ticktime, 1, 120),
  }
}
