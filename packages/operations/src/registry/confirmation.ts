/**
 * A confirmation is a digest of the effects that a dry run has shown. It grants no permission, so it is not signed.
 *
 * It lists *harms*: an object with the kind of thing that happens to it, and for messages their number. A request
 * exceeds its confirmation if it has another harm, or more than twice as many messages in one. An exact number would
 * never hold for a busy queue; an action that can stop at a position uses that instead. Beyond `HARMS_MAX`, it has only
 * one digest of all harms, and the total of their messages.
 */
import { createHash } from 'node:crypto'
import { parseJson } from '@warren/kernel'
import { z } from 'zod'
import type { Confirmed, Fate, FoundEffects, NamedObject } from './effects.ts'

/** With more harms, a confirmation would not fit into the 8 KiB that proxies commonly allow for headers. */
const HARMS_MAX = 200
const GROWTH_MAX = 2
const FATES: readonly Fate[] = ['lost', 'dead_lettered', 'retained', 'moved']

const CONTENT = z.tuple([z.record(z.string(), z.number()), z.record(z.string(), z.string())])

/** The number of messages by harm, and 0 for a harm without messages. */
type Harms = ReadonlyMap<string, number>

export interface Confirmation extends Confirmed {
  covers(effects: Required<FoundEffects>): boolean
}

/** `limitsTotal`: the token limits the total of the messages instead of each count. */
export function confirmationOf(effects: Required<FoundEffects>): { token: string; limitsTotal: boolean } {
  const limitsTotal = hasManyHarms(effects)
  const listed = limitsTotal ? asOneHarm(effects) : digested(harmsOf(effects))
  const positions = effects.positions.map(({ uid, position }) => [uid, position])
  const content = JSON.stringify([Object.fromEntries(listed), Object.fromEntries(positions)])
  return { token: Buffer.from(content).toString('base64url'), limitsTotal }
}

/** Undefined for a text that no dry run has returned. */
export function parseConfirmation(text: string): Confirmation | undefined {
  const json = parseJson(Buffer.from(text, 'base64url').toString())
  const content = json.ok ? CONTENT.safeParse(json.value).data : undefined
  if (content === undefined) return undefined

  const confirmed = new Map(Object.entries(content[0]))
  const positions = new Map(Object.entries(content[1]))
  const allows = (harms: Harms): boolean =>
    [...harms].every(([harm, count]) => count <= (confirmed.get(harm) ?? -1) * GROWTH_MAX)
  return {
    positionOf: (uid) => positions.get(String(uid)),
    namesMessagesOf: (object) =>
      [...FATES, 'unknown'].some((fate) => confirmed.has(digest(JSON.stringify([fate, keyOf(object)])))),
    covers(effects) {
      // A queue that was declared again under its name has another uid, and so no confirmed position.
      if (!effects.positions.every(({ uid }) => positions.has(String(uid)))) return false
      return (!hasManyHarms(effects) && allows(digested(harmsOf(effects)))) || allows(asOneHarm(effects))
    },
  }
}

function hasManyHarms({ messages, objects, access, connections, unknown }: Required<FoundEffects>): boolean {
  return messages.length + objects.length + access.length + connections.length + unknown.length > HARMS_MAX
}

function harmsOf({ messages, objects, access, connections, unknown }: Required<FoundEffects>): Harms {
  const harms = new Map<string, number>()
  const add = (key: readonly unknown[], count = 0): void => {
    const harm = JSON.stringify(key)
    harms.set(harm, (harms.get(harm) ?? 0) + count)
  }
  for (const { object, fate, count } of messages) add([fate, keyOf(object)], count)
  for (const { object, change } of objects) add([change, keyOf(object)])
  for (const { user, vhost, loses } of access) add(['access', user, vhost, loses])
  // Clients reconnect all the time, so the names of their connections are not part of the harm.
  for (const { user, vhost } of connections) add(['connections', user, vhost])
  for (const { object } of unknown) add(['unknown', keyOf(object)])
  return harms
}

function digested(harms: Harms): Harms {
  return new Map(Array.from(harms, ([harm, count]) => [digest(harm), count]))
}

/**
 * Matches only the same set of harms. The messages of a deleted queue count only towards the total, because some queue
 * of a busy vhost always becomes empty or non-empty between two dry runs.
 */
function asOneHarm(effects: Required<FoundEffects>): Harms {
  const nameOf = ({ object }: { readonly object: NamedObject }): string => JSON.stringify(keyOf(object))
  const deleted = new Set(effects.objects.filter(({ change }) => change === 'deleted').map(nameOf))
  const harms = harmsOf({ ...effects, messages: effects.messages.filter((effect) => !deleted.has(nameOf(effect))) })
  const total = effects.messages.reduce((sum, { count }) => sum + count, 0)
  return new Map([[digest([...harms.keys()].sort().join('\n')), total]])
}

function keyOf({ kind, vhost, name }: NamedObject): readonly unknown[] {
  return [kind, vhost, name]
}

/** 72 bits. */
function digest(text: string): string {
  return createHash('sha256').update(text).digest('base64url').slice(0, 12)
}
