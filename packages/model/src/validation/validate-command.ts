/**
 * The one check that every command passes before it is proposed, whichever entry point built it.
 *
 * VALIDATE-1 A command that passes is encoded without loss, and every node can decode it.
 * VALIDATE-2 The result depends on the command alone. Checks that need the metadata belong to `apply/`.
 * VALIDATE-3 Committed commands are never validated again, so a stricter limit does not change how an old log replays.
 */
import type { FieldTable } from '@warren/codec'
import { fail, ok, type Result } from '@warren/kernel'
import { decodeProposal, encodeProposal } from '../encoding/proposal-encoding.ts'
import type { Command } from '../schema/command.ts'
import type { InvalidCommand } from '../schema/domain-error.ts'
import { exceededLimit, invalid } from './command-limits.ts'
import { isPlainCommand } from './plain-command.ts'
import { integerProblem, tableProblem, textProblem } from './value-problems.ts'

/** Eight times the default AMQP frame size. Every node keeps a command in memory and in its Raft log. */
const COMMAND_BYTES_MAX = 1024 * 1024
/** The fields that are field tables, in whichever command they occur. `declarations` is a list of tables. */
const TABLE_FIELDS = ['arguments', 'original']
const WRONG_TYPE = 'has a value of the wrong type'

/** Returns the command in normal form: exactly as every node will decode it. Never throws. */
export function validateCommand(given: Command): Result<Command, InvalidCommand> {
  const decoded = encodedAndDecoded(given)
  return decoded.ok ? withinLimits(decoded.value) : decoded
}

function withinLimits(command: Command): Result<Command, InvalidCommand> {
  const problem = exceededLimit(command)
  return problem === undefined ? ok(command) : fail(problem)
}

/**
 * Caches the result of each trial encoding, because a client's command is validated twice in a row: to evaluate it, and
 * to propose it. Commands are immutable, so the same object has the same result (VALIDATE-2). A plain command needs no
 * trial encoding, and is not cached.
 */
export class CommandValidator {
  /** Weak, because a large command and its result take megabytes that no memory account covers. */
  readonly #results = new WeakMap<Command, Result<Command, InvalidCommand>>()

  validate(given: Command): Result<Command, InvalidCommand> {
    if (isPlainCommand(given)) return withinLimits(given)
    return this.#results.getOrInsertComputed(given, validateCommand)
  }
}

function encodedAndDecoded(command: Command): Result<Command, InvalidCommand> {
  const refused = (problem: string) => fail<InvalidCommand>({ kind: 'invalidCommand', field: 'the request', problem })
  try {
    const problem = unencodable('', command)
    if (problem !== undefined) return fail(problem)
    const bytes = encodeProposal({ proposer: '', sequence: 0, floor: 0, command })
    if (bytes.length > COMMAND_BYTES_MAX && command.kind !== 'mergeDefinition') {
      return refused(`must not be larger than ${COMMAND_BYTES_MAX} bytes, but has ${bytes.length}`)
    }
    const decoded = decodeProposal(bytes)
    if (!decoded.ok) return refused(`cannot be stored: ${decoded.error.text}`)
    return hasSameTypes(command, decoded.value.command) ? ok(decoded.value.command) : refused(WRONG_TYPE)
  } catch (error) {
    // An entry point has cast outside input to a type that it does not have.
    return refused(`${WRONG_TYPE}: ${Error.isError(error) ? error.message : String(error)}`)
  }
}

/** Visits every field, so that the fields of a new command are covered without an entry here. */
function unencodable(field: string, value: unknown): InvalidCommand | undefined {
  if (TABLE_FIELDS.includes(field)) return invalid(field, tableProblem(value as FieldTable))
  if (typeof value === 'string') return invalid(field, textProblem(value))
  if (typeof value === 'number' || typeof value === 'bigint') return invalid(field, integerProblem(Number(value)))
  if (typeof value !== 'object' || value === null) return undefined
  for (const key of Object.keys(value)) {
    const itemField = field === 'declarations' ? 'arguments' : field
    const problem = unencodable(Array.isArray(value) ? itemField : key, Reflect.get(value, key))
    if (problem !== undefined) return problem
  }
  return undefined
}

/** The encoder silently converts a value of another type, a number to the empty string for example. */
function hasSameTypes(given: unknown, decoded: unknown): boolean {
  if (given === undefined || decoded === undefined) return true // An optional field.
  if (typeof given !== typeof decoded || given === null) return false
  if (typeof given !== 'object') return true
  return Object.keys(given).every(
    (key) => TABLE_FIELDS.includes(key) || hasSameTypes(Reflect.get(given, key), Reflect.get(Object(decoded), key)),
  )
}
