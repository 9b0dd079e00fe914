/** Finds the node that an action names. */

import type { NodeId } from '@warren/kernel'
import type { MemberRecord } from '@warren/model'
import type { Place } from '../node/node-control.ts'

export function memberNamed({ app }: Place, name: string): MemberRecord | undefined {
  return [...app.metadata.members()].find((member) => member.name === name)
}

/** Undefined unless that node can run an action now. */
export function runningNodeNamed(place: Place, name: string): NodeId | undefined {
  if (name === place.node.name) return place.node.id
  const member = memberNamed(place, name)
  return member?.running === true ? member.id : undefined
}

export function membersOf({ app }: Pick<Place, 'app'>): ReadonlyMap<NodeId, MemberRecord> {
  return new Map([...app.metadata.members()].map((member) => [member.id, member]))
}
