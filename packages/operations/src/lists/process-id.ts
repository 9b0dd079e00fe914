/**
 * Process ids in the form that RabbitMQ's lists show and scripts pass back: `<rabbit@host.creation.id.0>`. In Warren an
 * id names an object of one incarnation of a node; it is not a process.
 */
export interface ProcessId {
  readonly node: string
  readonly incarnation: number
  readonly serial: number
}

const SHAPE = /^<([^<>\s]+@[^<>\s]+?)\.(\d{1,15})\.(\d{1,15})\.(\d{1,15})>$/
/** The last part of an id distinguishes queues from connections and channels. */
const CONNECTION = 0
const QUEUE = 1

/** The id of a connection or a channel. */
export function showProcessId({ node, incarnation, serial }: ProcessId): string {
  return `<${node}.${incarnation}.${serial}.${CONNECTION}>`
}

export function showQueueProcessId(node: string, incarnation: number, uid: number): string {
  return `<${node}.${incarnation}.${uid}.${QUEUE}>`
}

type ParsedProcessId = { readonly kind: 'connection'; readonly id: ProcessId } | { readonly kind: 'other' }

/** Undefined if the text is not a process id. */
export function parseProcessId(text: string): ParsedProcessId | undefined {
  const match = SHAPE.exec(text)
  if (match === null) return undefined
  const [, node = '', incarnation, serial, sort] = match
  if (Number(sort) !== CONNECTION) return { kind: 'other' }
  return { kind: 'connection', id: { node, incarnation: Number(incarnation), serial: Number(serial) } }
}
