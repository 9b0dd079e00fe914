/** A limit of a vhost or user removes only retained messages, and closes no connection. Once it is reached, it refuses what is new. */
import type { VhostName } from '@warren/kernel'
import { limitIn, type ParameterRecord, USER_LIMITS, VHOST_LIMITS } from '@warren/model'
import { gatherRows, USAGE_COLUMNS } from '../lists/clients.ts'
import type { Place } from '../node/node-control.ts'
import { type FoundEffects, joinedEffects, type NamedObject, type ObjectEffect } from '../registry/effects.ts'
import { objectText } from '../registry/effects-report.ts'
import { storageLimitEffects } from './retention-effects.ts'
import type { Trial } from './trial.ts'

/** The rates are missing: they only slow clients down. */
const CONSEQUENCES = [
  ['max-connections', 'new connections are refused'],
  ['max-channels', 'new channels are refused'],
  ['max-queues', 'new queues are refused'],
  ['max-length-bytes', 'publishes are rejected'],
] as const

export async function limitEffects(place: Place, { events }: Trial): Promise<FoundEffects> {
  const { metadata } = place.app
  const limits = events.flatMap((event) => (event.kind === 'parameterSet' ? [event.parameter] : [])).filter(isLimit)
  if (limits.length === 0) return {}

  const { rows, warnings } = await gatherRows(place, { what: 'usage', columns: Object.keys(USAGE_COLUMNS) })
  const effectsOf = (parameter: ParameterRecord): FoundEffects => {
    const object = ownerOf(parameter)
    const own = rows.filter(({ kind, name }) => kind === object.kind && name === object.name)
    const objects = CONSEQUENCES.flatMap(([limit, consequence]): readonly ObjectEffect[] => {
      const max = limitIn(parameter.value, limit) ?? Infinity
      const oldMax = limitIn(metadata.parameter(parameter)?.value ?? '{}', limit) ?? Infinity
      const used =
        limit === 'max-queues'
          ? metadata.clientQueueCountIn(object.name as VhostName) // Only a vhost has this limit.
          : own.reduce((sum, row) => sum + (Number(row[limit]) || 0), 0)
      const reason = `it uses ${used} of its new ${limit} of ${max}, so ${consequence}`
      return max < oldMax && used >= max ? [{ object, change: 'harmed', reason }] : []
    })
    const text = `the whole usage of ${objectText(object)}, because a node did not respond`
    return { objects, unknown: warnings.length === 0 ? [] : [{ object, text }] }
  }
  const retained = limits.flatMap((parameter) => {
    const max = limitIn(parameter.value, 'max-length-bytes') ?? Infinity
    const oldMax = limitIn(metadata.parameter(parameter)?.value ?? '{}', 'max-length-bytes') ?? Infinity
    return max < oldMax ? [storageLimitEffects(place, ownerOf(parameter), max)] : []
  })
  return joinedEffects([...limits.map(effectsOf), ...(await Promise.all(retained))])
}

function isLimit({ component }: ParameterRecord): boolean {
  return component === VHOST_LIMITS || component === USER_LIMITS
}

function ownerOf({ component, vhost, name }: ParameterRecord): NamedObject {
  return component === VHOST_LIMITS ? { kind: 'vhost', vhost: null, name: vhost } : { kind: 'user', vhost: null, name }
}
