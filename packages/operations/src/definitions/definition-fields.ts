/** The context of an import, and typed access to the fields of one object. A field that is null counts as absent. */

import { type FieldTable, plainToTable } from '@warren/codec'
import type { UserName, VhostName } from '@warren/kernel'
import type { Command, Json, Metadata } from '@warren/model'
import type { AppControl, NodeControl, NodeSettings } from '../node/node-control.ts'
import { isJsonObject, type JsonObject } from '../registry/fields.ts'
import { misspellingOf } from './unknown-fields.ts'

/** The parts of a node that an import uses. The offline check provides them without a node. */
export interface ImportPlace {
  readonly node: Pick<NodeControl, 'id' | 'hashPassword' | 'verifyPassword'> & {
    readonly settings: Pick<NodeSettings, 'vhostsMax' | 'defaultQueueType' | 'passwordProblem'>
  }
  readonly app: Pick<AppControl, 'metadata' | 'propose' | 'proposalRules'>
}

/** `name` identifies the file in errors, if an import can have several. */
export interface DefinitionsFile {
  readonly name?: string
  readonly document: JsonObject
}

/** Thrown while one object is read, and caught by `commandsFor`. */
export class InvalidDefinition extends Error {
  override readonly name = 'InvalidDefinition'
}

export function requiredField(item: JsonObject, key: string): Json {
  const value = item[key]
  if (value !== undefined && value !== null) return value
  const misspelt = misspellingOf(key, item)
  throw new InvalidDefinition(`"${key}" is missing${misspelt === undefined ? '' : `: is "${misspelt}" misspelt?`}`)
}

/** The field is required unless there is a `fallback`. `Name` is a brand that command validation checks later. */
export function textField<Name extends string = string>(item: JsonObject, key: string, fallback?: string): Name {
  const value = item[key] ?? fallback ?? requiredField(item, key)
  if (typeof value !== 'string') throw new InvalidDefinition(`"${key}" must be a string`)
  return value as Name
}

/**
 * Accepts "true" and "false" as strings too, as the HTTP API does. RabbitMQ 3.10 exports "undefined" for a field that an
 * imported file has omitted.
 */
export function flagField(item: JsonObject, key: string, fallback: boolean): boolean {
  const value = item[key] ?? fallback
  if (value === 'undefined') return fallback
  if (value === true || value === 'true') return true
  if (value === false || value === 'false') return false
  throw new InvalidDefinition(`"${key}" must be true or false`)
}

/** Accepts digits in a string too, as the HTTP API does. Command validation checks the range. */
export function integerField(item: JsonObject, key: string, fallback: number): number {
  const value = item[key] ?? fallback
  if (typeof value === 'object' || !/^-?\d+$/.test(String(value))) {
    throw new InvalidDefinition(`"${key}" must be an integer`)
  }
  return Number(value)
}

/** RabbitMQ writes an empty object as an empty list. */
export function objectField(item: JsonObject, key: string): JsonObject {
  const value = item[key] ?? {}
  if (isJsonObject(value)) return value
  if (Array.isArray(value) && value.length === 0) return {}
  throw new InvalidDefinition(`"${key}" must be an object`)
}

export function tableField(item: JsonObject, key: string): FieldTable {
  return plainToTable(objectField(item, key))
}

/** A list of strings, or one string with commas, as releases before 3.9 wrote it. */
export function tagsField(item: JsonObject, key: string): readonly string[] {
  const value = item[key] ?? []
  const given = typeof value === 'string' ? value.split(',') : value
  if (!Array.isArray(given) || !given.every((tag) => typeof tag === 'string')) {
    throw new InvalidDefinition(`"${key}" must be a string or an array of strings`)
  }
  return [...new Set(given.map((tag) => tag.trim()).filter((tag) => tag !== ''))]
}

/** Reads each entry of an array with one of the functions above. */
export function listField<Entry>(
  item: JsonObject,
  key: string,
  read: (item: JsonObject, key: string) => Entry,
): readonly Entry[] {
  const value = item[key] ?? []
  if (!Array.isArray(value)) throw new InvalidDefinition(`"${key}" must be an array`)
  const entryKey = `${key}[]`
  return (value as readonly Json[]).map((entry) => read({ [entryKey]: entry }, entryKey))
}

export interface ImportOptions {
  /** Everything is imported into this vhost, whichever vhost an object names. */
  readonly vhost?: VhostName
  /** The user who imports. As in RabbitMQ, this user gets full permissions in each new vhost. */
  readonly user?: UserName
  /**
   * The objects exist on another broker and are copied as they are: a queue without `x-queue-type` stays classic, and a
   * password hash that cannot be used is accepted.
   */
  readonly isCopy?: boolean
  /** The file names a release of RabbitMQ, which stores any base64 text as a password hash. */
  readonly isFromRabbitmq?: boolean
  /** The file says that RabbitMQ or Warren has exported it. */
  readonly isExport?: boolean
  /** An operator has requested the import, which is not a part of a start, a restore or a migration. */
  readonly isByOperator?: boolean
  /** An operator imports a file that gives the cluster another name. */
  readonly renamesCluster?: boolean
  /** The file names a release of RabbitMQ or Warren whose quorum queues have no strict priorities. */
  readonly predatesStrictPriorities?: boolean
  /** Returns the reason if the entry point forbids the command. A command that would change nothing is not refused. */
  readonly refusalOf?: ((command: Command) => string | undefined) | undefined
  /** Returns the reason if the entry point forbids the definitions that the whole import would leave. */
  readonly refusalOfResult?: ((after: Metadata) => string | undefined) | undefined
}

export interface ImportContext extends ImportOptions {
  readonly place: ImportPlace
  /** Adds a warning about the current object. */
  warn(text: string): void
}

export function vhostField({ vhost }: ImportContext, item: JsonObject): VhostName {
  if (vhost !== undefined) return vhost
  if (item['vhost'] !== undefined || misspellingOf('vhost', item) !== undefined) return textField(item, 'vhost')
  throw new InvalidDefinition('"vhost" is missing: import the export of a single vhost into that vhost')
}
