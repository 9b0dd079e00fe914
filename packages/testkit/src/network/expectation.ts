// The expected behaviour of each node during a cut, by partition handling mode. Some cuts have no expectation.
import { assertNever } from '@warren/kernel'
import type { Cut } from './cut.ts'

export const MODES = [
  'auto',
  'pause_minority',
  'pause_if_all_down-ignore',
  'pause_if_all_down-autoheal',
  'ignore',
  'autoheal',
] as const
export type Mode = (typeof MODES)[number]

/** The observed behaviour of a node. */
export type Reaction =
  /** Serves definition changes and messages. */
  | 'serves'
  /** Confirms and delivers the messages of its own queues, but refuses definition changes. */
  | 'messages'
  /** Accepts connections and serves nothing. */
  | 'idle'
  /** Its listener is closed. */
  | 'paused'
  /** Its process does not run. */
  | 'down'

/** The only node of `pause_if_all_down.nodes`. */
const LISTED = 1
/** The older node of a pair. */
const TIE_BREAKER = 1
const GOES_ON: readonly Reaction[] = ['serves']
const PAUSES: readonly Reaction[] = ['paused']
/** A node without a majority keeps its listener open and may serve messages, but no definition changes. */
const WITHOUT_DEFINITIONS: readonly Reaction[] = ['messages', 'idle']

/** Lines for the nodes' configuration files. */
export function settingsOf(mode: Mode, nodeName: (number: number) => string): readonly string[] {
  const key = 'cluster_partition_handling'
  const [base = mode, recover] = mode.split('-')
  if (recover === undefined) return [`${key} = ${base}`]
  return [`${key} = ${base}`, `${key}.${base}.recover = ${recover}`, `${key}.${base}.nodes.1 = ${nodeName(LISTED)}`]
}

/** Whether two sides can both continue, so that one of them later loses its changes. */
export function canFork(mode: Mode): boolean {
  switch (mode) {
    case 'auto':
    case 'pause_minority':
    case 'ignore':
    case 'pause_if_all_down-ignore':
      return false
    case 'autoheal':
    case 'pause_if_all_down-autoheal':
      return true
    default:
      return assertNever(mode)
  }
}

/** The allowed reactions of each node after it has detected the cut. Undefined allows any. */
export function expectedReactions(
  mode: Mode,
  nodes: number,
  cut: Cut,
): ReadonlyMap<number, readonly Reaction[]> | undefined {
  if (cut.sides === undefined) return undefined
  const expected = new Map<number, readonly Reaction[]>()
  for (const side of cut.sides) {
    for (const node of side) expected.set(node, node === cut.victim ? ['down'] : reactionOf(mode, nodes, side, cut))
  }
  return expected
}

function reactionOf(mode: Mode, nodes: number, side: readonly number[], { kind }: Cut): readonly Reaction[] {
  const isMajority = side.length > nodes / 2
  switch (mode) {
    case 'auto':
      if (nodes === 2) return kind === 'crash' || side.includes(TIE_BREAKER) ? GOES_ON : PAUSES
      return isMajority ? GOES_ON : PAUSES
    case 'pause_minority':
      return isMajority ? GOES_ON : PAUSES
    case 'ignore':
      return isMajority ? GOES_ON : WITHOUT_DEFINITIONS
    case 'autoheal':
      return GOES_ON
    case 'pause_if_all_down-ignore':
    case 'pause_if_all_down-autoheal':
      if (!side.includes(LISTED)) return PAUSES
      if (isMajority) return GOES_ON
      return mode === 'pause_if_all_down-ignore' ? WITHOUT_DEFINITIONS : GOES_ON
    default:
      return assertNever(mode)
  }
}
