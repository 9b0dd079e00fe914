/** The syntax of topic names and topic filters (MQTT 5.0 §4.7 and §4.8.2). */
import { MqttError, protocolError, Reason } from './mqtt-error.ts'

/** The length of a routing key is one byte. */
export const KEY_BYTES_MAX = 255
/** Matching takes time and stack for each word of a routing key. Mosquitto allows 200 levels. */
const SEPARATORS_MAX = 255

const SHARE_PREFIX = '$share/'
const SHARED_FILTER = /^\$share\/[^/+#]+\/(.*)$/s
const PLUS = 0x2b
const HASH = 0x23

function hasWildcard(buffer: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; at += 1) if (buffer[at] === PLUS || buffer[at] === HASH) return true
  return false
}

/** For a topic or a filter. */
export function isWithinLimits(text: string): boolean {
  return text.length <= SEPARATORS_MAX || text.split(/[./]/, SEPARATORS_MAX + 2).length <= SEPARATORS_MAX + 1
}

/** The bytes are a valid string. */
export function checkTopicName(buffer: Buffer, start: number, end: number): void {
  const bytes = end - start
  if (bytes === 0) throw protocolError('the topic name is empty')
  if (bytes > SEPARATORS_MAX && !isWithinLimits(buffer.toString('latin1', start, end)))
    throw new MqttError(
      Reason.topicNameInvalid,
      `the topic name has more than ${SEPARATORS_MAX} slashes and dots`,
      'invalidRequest',
    )
  if (hasWildcard(buffer, start, end))
    throw new MqttError(Reason.topicNameInvalid, 'the topic name has a wildcard', 'invalidRequest')
}

export function isSharedFilter(filter: string): boolean {
  return filter.startsWith(SHARE_PREFIX)
}

export function checkTopicFilter(text: string): void {
  const filter = isSharedFilter(text) ? SHARED_FILTER.exec(text)?.[1] : text
  if (filter === undefined)
    throw invalidFilter('a shared subscription has the form $share/NAME/FILTER, without a wildcard in NAME')
  if (filter === '') throw invalidFilter('the topic filter is empty')
  if (/[^/][+#]|\+[^/]/.test(filter)) throw invalidFilter('a wildcard must be a whole level of the topic filter')
  if (/#./s.test(filter)) throw invalidFilter('# must be the last level of the topic filter')
}

function invalidFilter(message: string): MqttError {
  return new MqttError(Reason.topicFilterInvalid, message, 'invalidRequest')
}
