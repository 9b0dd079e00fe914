/** All messages that a search finds, as a file: one line of JSON each, as `publish` takes it. */
import { save } from '../../parts/download.ts'
import { apiPath, ask } from '../../state/api.ts'
import type { Queue } from '../../state/shapes.ts'
import { fileName } from '../../text/csv.ts'
import { exactText } from '../../text/exact-json.ts'
import type { MessagePage } from './message-shape.ts'
import { searchQuery, type Wanted } from './wanted.ts'

/** The file is made in the memory of the browser. */
const MESSAGES_MAX = 20_000
const CHARACTERS_MAX = 100_000_000
/** What the API gives at most, of a page and of a body. */
const COUNT = 500
const BODY_BYTES = 1024 ** 2

/** How many are in it, and whether that is all. Of a larger body `payload_bytes` tells that it is cut. Rejects with ApiError. */
export async function saveFound(
  { vhost, name }: Queue,
  wanted: Wanted,
): Promise<{ readonly count: number; readonly isAll: boolean }> {
  const lines: string[] = []
  let characters = 0
  let from: string | undefined = wanted.from
  while (from !== undefined && lines.length < MESSAGES_MAX && characters < CHARACTERS_MAX) {
    const query = { from, order: wanted.order, count: COUNT, truncate: BODY_BYTES, ...searchQuery(wanted) }
    const page: MessagePage = await ask(apiPath('queues', vhost, name, 'messages'), { query, isExact: true })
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
