/** The options that the ctl commands on messages share. */
import { ok } from '@warren/kernel'

const CONTAINS = {
  flags: '--contains <text>',
  text: 'only messages with this text in the body, routing key, headers or properties',
}
const ROUTING_KEY = { flags: '--routing-key <key>', text: 'only messages with this routing key' }
const HEADER = {
  flags: '--header <name=value>',
  text: 'only messages with this header value; <name> alone matches any value',
}

export const PAYLOAD_OPTIONS = [
  { flags: '--truncate <bytes>', text: 'maximum number of payload bytes to show', isNumber: true },
  { flags: '--base64', text: 'always shows payloads in base64', field: 'isBase64' },
] as const

export const BROWSE_OPTIONS = [
  { flags: '--from <index or time>', text: 'starts at this message index or arrival time' },
  { flags: '--newest-first', text: 'lists from the tail of the queue towards its head', field: 'isBackwards' },
  { flags: '--count <count>', text: 'maximum number of messages (default: 50, at most 500)', isNumber: true },
  CONTAINS,
  ROUTING_KEY,
  { ...HEADER, field: 'headers', parse: (text: string) => ok(headerFilter(text)) },
  ...PAYLOAD_OPTIONS,
] as const
export const BROWSE_USAGE =
  '[--from <index or time>] [--newest-first] [--count <count>] [--contains <text>] [--routing-key <key>] [--header <name=value>] [<column> ...]'
export const MESSAGE_COLUMNS =
  'index state arrived redelivered delivery_count expires due held_by exchange routing_key properties payload_bytes payload payload_encoding'

export const JOB_OPTIONS = [
  { flags: '--all', text: 'all messages' },
  { flags: '--first <count>', text: 'only the oldest <count> messages that match the filters', isNumber: true },
  { flags: '--indexes <indexes>', text: 'only these messages: comma-separated indexes, as list_messages shows them' },
  CONTAINS,
  ROUTING_KEY,
  HEADER,
  { flags: '--rate <rate>', text: 'maximum number of messages per second', isNumber: true },
  { flags: '--wait', text: 'shows progress until the job ends; exits with 69 if a selected message remains' },
] as const
export const JOB_USAGE =
  '[--all] [--first <count>] [--indexes <indexes>] [--contains <text>] [--routing-key <key>] [--header <name=value>] [--rate <rate>] [--wait]'

/** `name=value`, or a name alone. */
export function headerFilter(text: string): { readonly [name: string]: string } {
  const at = text.indexOf('=')
  return at < 0 ? { [text]: '' } : { [text.slice(0, at)]: text.slice(at + 1) }
}
