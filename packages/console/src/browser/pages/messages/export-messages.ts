/** Exports search results as JSON lines in the format of the publish API. */
import { save } from '../../parts/download.ts'
import { apiPath, callApi } from '../../state/api.ts'
import type { Queue } from '../../state/api-types.ts'
import { fileName } from '../../text/csv.ts'
import { exactText } from '../../text/exact-json.ts'
import { type MessageFilter, searchQuery } from '../../text/message-filter.ts'
import type { MessagePage } from './message-shape.ts'

/** The file is built in the browser's memory. */
const MESSAGES_MAX = 20_000
const CHARACTERS_MAX = 100_000_000
/** The API's maximum page size and body size. */
const COUNT = 500
const BODY_BYTES = 1024 ** 2

/**
 * Returns the number of exported messages and whether the export is complete. Larger bodies are truncated, which
 * `payload_bytes` reveals. Rejects with ApiError.
 */
export async function exportMessages(
  { vhost, name }: Queue,
  wanted: MessageFilter,
): Promise<{ readonly count: number; readonly isAll: boolean }> {
  const lines: string[] = []
  let characters = 0
  let from: string | undefined = wanted.from
  while (from !== undefined && lines.length < MESSAGES_MAX && characters < CHARACTERS_MAX) {
    const query = { from, order: wanted.order, count: COUNT, truncate: BODY_BYTES, ...searchQuery(wanted) }
    const page: MessagePage = await callApi(apiPath('queues', vhost, name, 'messages'), { query, isExact: true })
    for (const { index, exchange, routing_key, properties, payload, payload_encoding, payload_bytes } of page.items) {
      const line = `${exactText({ index, exchange, routing_key, properties, payload, payload_encoding, payload_bytes })}\n`
      lines.push(line)
      characters += line.length
    }
    from = page.end || page.next === null ? undefined : String(page.next)
  }
  save(fileName([name, 'messages'], 'jsonl'), 'application/x-ndjson', lines.join(''))
  return { count: lines.length, isAll: from === undefined }
}
