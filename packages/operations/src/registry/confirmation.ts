/**
 * A confirmation is a digest of the effects that a dry run has shown. It grants no permission, so it is not signed.
 *
 * It lists *harms*: an object with the kind of thing that happens to it, and for messages their number. A request
 * exceeds its confirmation if it has another harm, or more than twice as many messages in one. An exact number would
 * never hold for a busy queue; an action that can stop at a position uses that instead.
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

/** The number of messages by the digest of a harm, and 0 for a harm without messages. */
type Harms = ReadonlyMap<string, number>

export interface Confirmation extends Confirmed {
  covers(effects: Required<FoundEffects>): boolean
}

export function confirmationOf(effects: Required<FoundEffects>): string {
  const harms = harmsOf(effects)
  const listed = harms.size > HARMS_MAX ? asOneHarm(harms) : harms
  const positions = effects.positions.map(({ uid, position }) => [uid, position])
  return Buffer.from(JSON.stringify([Object.fromEntries(listed), Object.fromEntries(positions)])).toString('base64url')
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
    namesMessagesOf: (object) => [...FATES, 'unknown'].some((fate) => confirmed.has(digest([fate, keyOf(object)]))),
    covers(effects) {
      // A queue that was declared again under its name has another uid, and so no confirmed position.
      if (!effects.positions.every(({ uid }) => positions.has(String(uid)))) return false
      const harms = harmsOf(effects)
      return allows(harms) || allows(asOneHarm(harms))
    },
  }
}

function harmsOf({ messages, objects, access, connections, unknown }: Required<FoundEffects>): Harms {
  const harms = new Map<string, number>()
  const add = (key: readonly unknown[], count = 0): void => {
    const harm = digest(key)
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

/** Matches only the same set of harms. */
function asOneHarm(harms: Harms): Harms {
  const count = [...harms.values()].reduce((sum, one) => sum + one, 0)
  return new Map([[digest([...harms.keys()].sort()), count]])
}

function keyOf({ kind, vhost, name }: NamedObject): readonly unknown[] {
  return [kind, vhost, name]
}

/** 72 bits. */
function digest(key: readonly unknown[]): string {
  return createHash('sha256').update(JSON.stringify(key)).digest('base64url').slice(0, 12)
}
