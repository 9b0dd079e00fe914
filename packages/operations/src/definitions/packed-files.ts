/**
 * Reads the form in which ctl sends a folder or a large file in one request, so that the node can check all of it
 * first: `gzip:` and the base64 of compressed lines. Each line is the JSON of one part of a file, and takes
 * milliseconds to parse. A line that is a string names the file to which the following parts belong.
 */

import { promisify } from 'node:util'
import { gunzip } from 'node:zlib'
import { fail, ok, parseJson, type Result } from '@warren/kernel'
import type { Json } from '@warren/model'
import { nextSlice } from '../node/activity.ts'
import { parseDefinitions, SECTIONS } from './definition-document.ts'
import type { DefinitionsFile } from './definition-fields.ts'

export const PACKED_PREFIX = 'gzip:'
/** About two million objects. */
const UNPACKED_BYTES_MAX = 256 * 1024 ** 2
const SECTION_NAMES: ReadonlySet<string> = new Set(SECTIONS)

export async function unpackFiles(packed: string): Promise<Result<readonly DefinitionsFile[], string>> {
  let bytes: Buffer
  try {
    const compressed = Buffer.from(packed.slice(PACKED_PREFIX.length), 'base64')
    bytes = await promisify(gunzip)(compressed, { maxOutputLength: UNPACKED_BYTES_MAX })
  } catch (error) {
    return fail(`the definitions are damaged or larger than ${UNPACKED_BYTES_MAX} bytes: ${String(error)}`)
  }

  const files: { readonly name: string; readonly document: Record<string, Json> }[] = []
  for (const line of linesOf(bytes)) {
    await nextSlice()
    const name = line.startsWith('"') ? parseJson(line) : undefined
    if (name?.ok === true) {
      files.push({ name: String(name.value), document: Object.create(null) })
      continue
    }
    const file = files.at(-1)
    if (file === undefined) return fail('the definitions do not begin with the name of a file')
    const part = parseDefinitions(line)
    if (!part.ok) return fail(`${file.name}: ${part.error}`)
    for (const [key, value] of Object.entries(part.value)) {
      const earlier = file.document[key]
      if (!SECTION_NAMES.has(key) || !Array.isArray(earlier) || !Array.isArray(value)) file.document[key] = value
      else for (const item of value) earlier.push(item)
    }
  }
  return ok(files)
}

function* linesOf(bytes: Buffer): Iterable<string> {
  for (let start = 0; start < bytes.length;) {
    const lineBreak = bytes.indexOf('\n', start)
    const end = lineBreak < 0 ? bytes.length : lineBreak
    yield bytes.toString('utf8', start, end)
    start = end + 1
  }
}
