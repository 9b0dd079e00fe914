/** How long, and how many octets of them, a queue keeps messages that it drops. Not RabbitMQ's. */
import { type FieldTable, tableLookup } from '@warren/codec'
import type { KeepDroppedSettings, PolicyDefinition } from '../schema/record.ts'
import { type ArgumentCheck, checkExpires, checkPositive, EXPIRY_MS_MAX } from './value-types.ts'
import { integerOf } from './argument-values.ts'

export const RETAIN_DROPPED = 'retain-dropped'
export const RETAIN_DROPPED_BYTES = 'retain-dropped-bytes'

export const KEEP_DROPPED_ARGUMENTS: readonly (readonly [name: string, check: ArgumentCheck])[] = [
  ['x-retain-dropped', checkExpires],
  ['x-retain-dropped-bytes', checkPositive],
]

/** Of a queue that has what another one keeps: the name of that one. Whoever reads a list of arguments learns it. */
const RETAINED_FROM = 'x-retained-from'
/** Of a policy, what holds for such a queue as well. */
const REPLICATION_KEY = /^ha-|^min-in-sync$/

/** Of argument and policy together: the smaller number. Undefined: what is dropped is gone. */
export function keepDroppedSettings(declared: FieldTable, policy: PolicyDefinition): KeepDroppedSettings | undefined {
  const number = (key: typeof RETAIN_DROPPED | typeof RETAIN_DROPPED_BYTES): number | undefined => {
    const known = [integerOf(declared, `x-${key}`), policy[key]].filter((one) => one !== undefined)
    return known.length === 0 ? undefined : Math.min(...known)
  }
  const [ms, bytesMax] = [number(RETAIN_DROPPED), number(RETAIN_DROPPED_BYTES)]
  if (ms === undefined && bytesMax === undefined) return undefined
  return { ms: ms === undefined ? undefined : Math.min(ms, EXPIRY_MS_MAX), bytesMax }
}

/** Of the queue that has what `queue` keeps, which `declared` so: of the same type, with as many replicas. */
export function droppedQueueArguments(queue: string, declared: FieldTable): FieldTable {
  const shared = declared.filter(({ name }) => name === 'x-queue-type' || name.startsWith('x-quorum-'))
  const size = tableLookup(declared, 'x-retain-dropped-bytes')
  const limit = size === undefined ? [] : [{ name: 'x-max-length-bytes', value: size }]
  return [...shared, ...limit, { name: RETAINED_FROM, value: { type: 'longstr', value: queue } }]
}

/** What the policy of a queue says to the one that has what it keeps: where its replicas are, and how much it may be. */
export function keepDroppedPolicy(declared: FieldTable, policy: PolicyDefinition): PolicyDefinition {
  if (declared.length === 0 || tableLookup(declared, RETAINED_FROM) === undefined) return policy
  const shared = Object.fromEntries(Object.entries(policy).filter(([key]) => REPLICATION_KEY.test(key)))
  const bytesMax = policy[RETAIN_DROPPED_BYTES]
  return bytesMax === undefined ? shared : { ...shared, 'max-length-bytes': bytesMax }
}
