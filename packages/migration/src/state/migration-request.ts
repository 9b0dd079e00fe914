/** What an operator asks of `plan`, `start` and `back`, over ctl or HTTP, and the checks that need no broker. */
import type { Principal } from '@warren/auth'
import { fail, ok, type Result } from '@warren/kernel'
import { compilePattern } from '@warren/model'
import type { ImportOptions } from '@warren/operations'
import { addressErrorKind, parseBrokerAddress } from '@warren/shovel'
import type { Amqp10Choice, MigrationRecord, QueueRule, Side } from './migration-record.ts'

export interface MigrationRequest extends Pick<ImportOptions, 'refusalOf' | 'refusalOfResult'> {
  /** Address of RabbitMQ's HTTP API. Undefined: that of the migration in progress. */
  readonly api: string | undefined
  /** AMQP addresses, for when the port that the API reports cannot be reached. */
  readonly amqp: readonly string[]
  readonly goal: Side
  /** Pattern of the names of queues whose messages are to stay where they are. */
  readonly exclude?: string | undefined
  /** Pattern of the names of excluded queues whose messages are to be moved. It wins over `exclude`. */
  readonly include?: string | undefined
  /** Also moves the messages of wait queues, although that restarts their TTL. Undefined: as before in this direction. */
  readonly restartsTtl?: boolean | undefined
  /** Undefined: as before. */
  readonly amqp10?: Amqp10Choice | undefined
  /** The HTTP user whose permissions apply. Undefined for ctl, which holds the cookie. */
  readonly user?: Principal | undefined
}

/** The rules are stored with the migration and checked for every queue. */
const RULES_MAX = 100

/** The rules of the migration in progress, followed by those of the request. */
export function queueRules(
  known: MigrationRecord | undefined,
  { exclude, include }: MigrationRequest,
): Result<readonly QueueRule[], string> {
  if (exclude !== undefined && exclude === include) return fail('exclude and include have the same pattern')
  const added = [
    ...(exclude === undefined ? [] : [{ pattern: exclude, isExcluded: true }]),
    ...(include === undefined ? [] : [{ pattern: include, isExcluded: false }]),
  ]
  for (const { pattern } of added) {
    if (pattern === '') return fail("a queue pattern cannot be empty: '.*' matches all queues")
    const compiled = compilePattern(pattern)
    if (!compiled.ok) return fail(`invalid queue pattern "${pattern}": ${compiled.error.reason}`)
  }
  const earlier = (known?.rules ?? []).filter(({ pattern }) => pattern !== exclude && pattern !== include)
  const rules = [...earlier, ...added]
  return rules.length > RULES_MAX ? fail(`a migration can have at most ${RULES_MAX} queue patterns`) : ok(rules)
}

/** The last rule that matches the name of a queue decides. */
export function exclusionBy(rules: readonly QueueRule[] = []): (queue: string) => boolean {
  const compiled = rules.map(({ pattern, isExcluded }) => ({ pattern: compilePattern(pattern), isExcluded }))
  return (queue) => compiled.findLast(({ pattern }) => pattern.ok && pattern.value.matches(queue))?.isExcluded === true
}

/** A pattern that matches no queue is probably a typing mistake, and would move messages that were meant to stay. */
export function unmatchedPatterns(
  { exclude, include }: MigrationRequest,
  queues: readonly string[],
): readonly string[] {
  return [exclude, include].flatMap((pattern) => {
    if (pattern === undefined || queues.some(exclusionBy([{ pattern, isExcluded: true }]))) return []
    return [`the pattern "${pattern}" matches no queue`]
  })
}

/** Names the kind of error only, because the parser's text repeats parts of the address, which has a password. */
export function amqpAddressProblem(addresses: readonly string[]): string | undefined {
  for (const [index, address] of addresses.entries()) {
    const parsed = parseBrokerAddress(address)
    const isHostRight = parsed.ok && parsed.value.host !== undefined && !/^[^/]*\/\/[^/?#]*[/?#][^?]*@/.test(address)
    if (isHostRight) continue
    const kind = addressErrorKind(address) ?? 'no_host'
    return `address ${index + 1} is invalid (${kind}): use amqp://USER:PASSWORD@HOST:PORT with the password percent-encoded`
  }
  return undefined
}
