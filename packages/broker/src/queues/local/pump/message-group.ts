/** Which group a message belongs to: what the header says that its queue goes by, or its routing key, as a number. */
import { contentRoutingKey, fieldToPlain, readContentHeaders, tableLookup } from '@warren/codec'
import type { Position } from '@warren/kernel'
import { GROUPS_BY_ROUTING_KEY, hashText } from '@warren/model'
import type { MessageLog } from '@warren/storage'

/** 0 for a message without the header. Two texts have the same number once in four thousand million times: then they are one group. */
export function groupBy(header: string, messageLog: MessageLog): (position: number) => number {
  return (position) => {
    messageLog.locate(position as Position)
    const { buffer, contentStart } = messageLog.located
    if (header === GROUPS_BY_ROUTING_KEY) return hashText(contentRoutingKey(buffer, contentStart)) + 1
    const headers = readContentHeaders(buffer, contentStart)
    const value = headers.ok ? tableLookup(headers.value, header) : undefined
    if (value === undefined) return 0
    const plain = fieldToPlain(value)
    return hashText(typeof plain === 'object' ? JSON.stringify(plain) : String(plain)) + 1
  }
}
