/** Names and identities. An operator or client chooses a name. An identity is generated and never reused. */
import { fail, ok, type Result } from './result.ts'

/** `rabbit@host`: the operator's name for a node. */
export type NodeName = Brand<string, 'NodeName'>
/** Generated at first boot and at each reset, so that a reset node is a new member. */
export type NodeId = Brand<string, 'NodeId'>
/** Increases at each start of a node. Messages from an older incarnation are dropped. */
export type Incarnation = Brand<number, 'Incarnation'>
/** Identifies a history of the cluster's metadata: 0 for the original, random for a forced one (decision 0010). */
export type Lineage = Brand<number, 'Lineage'>
/** The Raft index of the declaration, so a queue that is deleted and declared again has a new uid. */
export type QueueUid = Brand<number, 'QueueUid'>
/** Queue leadership epoch, 1-based. */
export type Epoch = Brand<number, 'Epoch'>
/** A position in one queue's operation log, starting at 1. The high part is a range, which belongs to one epoch. */
export type LogIndex = Brand<number, 'LogIndex'>
/** The number of indexes in a range. 2^21 ranges fit in a safe integer, and an epoch has one or more (decision 0080). */
export const EPOCH_INDEXES = 2 ** 32
/** The address of a message in the message log: page number and offset, packed in a safe integer. */
export type Position = Brand<number, 'Position'>
export type VhostName = Brand<string, 'VhostName'>
export type ExchangeName = Brand<string, 'ExchangeName'>
export type QueueName = Brand<string, 'QueueName'>
export type RoutingKey = Brand<string, 'RoutingKey'>
export type UserName = Brand<string, 'UserName'>
export type PolicyName = Brand<string, 'PolicyName'>

type NodeNameError =
  { readonly kind: 'invalidHead'; readonly text: string } | { readonly kind: 'invalidHost'; readonly text: string }

const NODE_NAME_HEAD = /^[A-Za-z0-9_-]{1,128}$/
const NODE_NAME_HOST = /^[A-Za-z0-9._:-]{1,255}$/

/** Accepts `head@host`; the head has alphanumerics, `_` and `-` only (RabbitMQ, Clustering Guide: node names). */
export function parseNodeName(text: string): Result<NodeName, NodeNameError> {
  const at = text.indexOf('@')
  const head = at < 0 ? text : text.slice(0, at)
  if (!NODE_NAME_HEAD.test(head)) return fail({ kind: 'invalidHead', text })
  if (at < 0 || !NODE_NAME_HOST.test(text.slice(at + 1))) return fail({ kind: 'invalidHost', text })
  return ok(text as NodeName)
}

/** Removes the `:port` that operators may append to a node name. */
export function withoutPort<Name extends string>(name: Name): Name {
  return name.replace(/:\d+$/, '') as Name // The result is still a valid name.
}

/** The part after the `@`. */
export function nodeHost(name: NodeName): string {
  return name.slice(name.indexOf('@') + 1)
}

/** Makes identifier types distinct: a `QueueName` is not assignable to a `RoutingKey`. */
declare const brand: unique symbol
export type Brand<Value, Name extends string> = Value & { readonly [brand]: Name }
