/** Completes the effects that a dry run has found with their totals, their text and their confirmation. */
import { isDeepStrictEqual } from 'node:util'
import { confirmationOf } from './confirmation.ts'
import {
  type AccessEffect,
  type ConnectionEffect,
  combinedEffects,
  type Effects,
  type Fate,
  type FoundEffects,
  type MessageEffect,
  type NamedObject,
  type ObjectEffect,
  type ObjectKind,
} from './effects.ts'

/** The limit of each list. The totals and the confirmation cover all entries. */
const ENTRIES_MAX = 500
/** The limit of the sentences about each list, which a person must be able to read. */
const SENTENCES_MAX = 20

/** The worst fate comes first. */
const FATE_TEXTS: { readonly [fate in Fate]: string } = {
  lost: 'lost',
  dead_lettered: 'dead-lettered',
  retained: 'retained as dropped',
  moved: 'moved',
}
const FATES = Object.keys(FATE_TEXTS)

const KIND_TEXTS: { readonly [kind in ObjectKind]?: string } = {
  upstream: 'federation upstream',
  mqtt_session: 'MQTT session',
  stream_group: 'consumer group',
}

export function reportEffects(found: FoundEffects): Effects {
  const all = combinedEffects(found)
  const messages = all.messages.toSorted((a, b) => FATES.indexOf(a.fate) - FATES.indexOf(b.fate) || b.count - a.count)
  const totals = { lost: 0, dead_lettered: 0, retained: 0, moved: 0 }
  for (const { fate, count } of messages) totals[fate] += count

  const { objects, access, connections, unknown, notes } = all
  const lists = [messages, objects, access, connections, unknown]
  const harmless = lists.every((list) => list.length === 0)
  const losses = messages.filter(({ fate }) => fate === 'lost')
  const { token, limitsTotal } = confirmationOf(all)
  const summary = [
    ...(harmless ? ['No messages or access will be lost.'] : []),
    ...sentences(unknown, ({ text }) => `Unknown: ${text}.`),
    ...(losses.length > 1 ? [totalText(totals.lost, losses)] : []),
    ...sentences(messages, messageText),
    ...sentences(objects, changeText),
    ...sentences(access, accessText),
    ...sentences(connections, connectionText),
    ...sentences(notes, (note) => note),
    ...growthTexts(all, limitsTotal),
  ]
  return {
    messages: messages.slice(0, ENTRIES_MAX),
    objects: objects.slice(0, ENTRIES_MAX),
    access: access.slice(0, ENTRIES_MAX),
    connections: connections.slice(0, ENTRIES_MAX),
    unknown: unknown.slice(0, ENTRIES_MAX),
    notes: notes.slice(0, ENTRIES_MAX),
    totals,
    omitted: lists.reduce((sum, { length }) => sum + Math.max(0, length - ENTRIES_MAX), 0),
    harmless,
    summary,
    confirmation: token,
  }
}

/** `queue 'orders' in vhost '/'` */
export function objectText({ kind, vhost, name }: NamedObject): string {
  const named = `${KIND_TEXTS[kind] ?? kind} '${name}'`
  return vhost === null || kind === 'vhost' ? named : `${named} in vhost '${vhost}'`
}

function sentences<Entry>(entries: readonly Entry[], textOf: (entry: Entry) => string): readonly string[] {
  const shown = entries.slice(0, SENTENCES_MAX).map((entry) => capitalised(textOf(entry)))
  const others = entries.length - shown.length
  return others === 0 ? shown : [...shown, `The list continues with ${counted(others, 'more entry', 'more entries')}.`]
}

/** The rule by which a confirmation limits the counts that no position fixes. */
function growthTexts({ messages, positions }: Required<FoundEffects>, limitsTotal: boolean): readonly string[] {
  const isFixed = ({ object }: MessageEffect): boolean => positions.some((at) => isDeepStrictEqual(at.object, object))
  if (messages.every(isFixed)) return []
  const growth =
    positions.length === 0
      ? 'Messages that arrive in the meantime are affected too.'
      : 'A destination drops more messages if it fills in the meantime.'
  return [`${growth} A confirmed action is refused if ${limitsTotal ? 'the total' : 'a count'} has more than doubled.`]
}

function totalText(lost: number, losses: readonly MessageEffect[]): string {
  const limit = losses.some(({ at_most: isLimit }) => isLimit) ? 'up to ' : ''
  return `In total, ${limit}${counted(lost, 'message')} will be lost.`
}

function messageText({ object, fate, count, unacknowledged, at_most: isLimit, reason }: MessageEffect): string {
  const number = `${isLimit ? 'up to ' : ''}${counted(count, 'message')}`
  const part = unacknowledged > 0 ? ` (${unacknowledged.toLocaleString('en-US')} unacknowledged)` : ''
  return `${number}${part} of ${objectText(object)} will be ${FATE_TEXTS[fate]}, because ${reason}.`
}

function changeText({ object, change, reason }: ObjectEffect): string {
  if (change === 'harmed') return `${objectText(object)} will be affected: ${reason}.`
  const verb = object.kind === 'node' ? 'removed' : 'deleted'
  return `${objectText(object)} will be ${verb}${reason === '' ? '' : `, because ${reason}`}.`
}

function accessText({ user, vhost, loses }: AccessEffect): string {
  return `user '${user}' will lose ${loses}${vhost === null ? '' : ` in vhost '${vhost}'`}.`
}

function connectionText({ user, vhost, names, reason }: ConnectionEffect): string {
  const listed = `${names.slice(0, 3).join(', ')}${names.length > 3 ? ', ...' : ''}`
  return `${counted(names.length, 'connection')} of user '${user}' to vhost '${vhost}' will be closed (${listed}), because ${reason}.`
}

function counted(count: number, one: string, many = `${one}s`): string {
  return `${count.toLocaleString('en-US')} ${count === 1 ? one : many}`
}

function capitalised(text: string): string {
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}`
}
