/**
 * The responses of routes. Large ones are sent in chunks, so that a long list or a slow client does not block the node.
 */

import type { IncomingMessage, ServerResponse } from 'node:http'
import { gzipSync } from 'node:zlib'
import { stringifyJson } from '@warren/kernel'
import type { Json } from '@warren/model'
import { nextSlice } from '@warren/operations'
import { GZIP_HEADER, GzipEncoder, type Gzipped, inflatedChunks } from './gzip-encoder.ts'

export type Reply = Content & { readonly headers?: Headers }
type Content =
  | { readonly kind: 'empty'; readonly status: number }
  | { readonly kind: 'json'; readonly status?: number; readonly value: Json }
  /** `before` and `after` are the JSON around the list. */
  | { readonly kind: 'list'; readonly items: Iterable<Json>; readonly before?: string; readonly after?: string }
  /** `bytes` is the total length. The response is aborted if `parts` throws. */
  | { readonly kind: 'binary'; readonly bytes: number; readonly parts: AsyncIterable<Buffer> }
  | { readonly kind: 'text'; readonly type: string; readonly parts: Iterable<string> }
  /** Content that is already compressed with gzip. */
  | ({ readonly kind: 'gzipped'; readonly type: string } & Gzipped)
type Headers = Readonly<Record<string, string>>

export const NO_CONTENT: Reply = { kind: 'empty', status: 204 }
export const CREATED: Reply = { kind: 'empty', status: 201 }

export function json(value: Json): Reply {
  return { kind: 'json', value }
}

export function list(items: Iterable<Json>): Reply {
  return { kind: 'list', items }
}

const COMMON_HEADERS = {
  'content-security-policy': "script-src 'self' 'unsafe-eval' 'unsafe-inline'; object-src 'self'",
  vary: 'accept, accept-encoding, origin',
}
/** The number of characters in a chunk. Producing one takes a few milliseconds at most. */
const CHUNK_LENGTH = 65_536
/** Compressing a shorter response costs more than it saves. */
const GZIP_LENGTH_MIN = 1_024

/** Never weakens a page: its own headers win, and browsers enforce each policy of a comma-separated list. */
export function withSecurityHeaders(reply: Reply, configured: Headers): Reply {
  const name = 'content-security-policy'
  const policies = [reply.headers?.[name], configured[name]].filter((policy) => policy !== undefined)
  const both = policies.length > 1 ? { [name]: policies.join(', ') } : {}
  return { ...reply, headers: { ...configured, ...reply.headers, ...both } }
}

export async function send(reply: Reply, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const hasBody = request.method !== 'HEAD'
  for (const [name, value] of Object.entries(COMMON_HEADERS)) response.setHeader(name, value)
  for (const [name, value] of Object.entries(reply.headers ?? {})) response.setHeader(name, value)
  if (reply.kind === 'empty') {
    response.statusCode = reply.status
    if (reply.status !== 204) response.setHeader('content-length', 0)
    response.end()
    return
  }
  if (reply.kind === 'gzipped') {
    await sendGzipped(reply, request, response)
    return
  }
  response.statusCode = reply.kind === 'json' ? (reply.status ?? 200) : 200
  response.setHeader('cache-control', 'no-cache')
  if (reply.kind === 'binary') {
    response.setHeader('content-type', 'application/octet-stream')
    response.setHeader('content-length', reply.bytes)
    if (hasBody) for await (const part of reply.parts) if (!response.write(part)) await drained(response)
    response.end()
    return
  }
  response.setHeader('content-type', reply.kind === 'text' ? reply.type : 'application/json')
  const chunks = chunksOf(reply)
  const first = chunks.next().value ?? ''
  const second = chunks.next().value
  const isCompressed = first.length >= GZIP_LENGTH_MIN && acceptsGzip(request.headers['accept-encoding'])
  if (isCompressed) response.setHeader('content-encoding', 'gzip')
  if (second === undefined) {
    const body = isCompressed ? gzipSync(first) : Buffer.from(first)
    response.setHeader('content-length', body.length)
    response.end(hasBody ? body : undefined)
    return
  }
  if (!hasBody) {
    response.end()
    return
  }
  const encoder = isCompressed ? new GzipEncoder() : undefined
  if (isCompressed) response.write(GZIP_HEADER)
  response.write(encoder?.block(first) ?? first)
  let chunk: string | undefined = second
  while (chunk !== undefined && !response.destroyed) {
    await sendChunk(encoder?.block(chunk) ?? chunk, response)
    chunk = chunks.next().value
  }
  response.end(encoder?.trailer())
}

async function sendChunk(chunk: string | Buffer, response: ServerResponse): Promise<void> {
  // The socket's timeout disconnects a client that stops reading.
  if (!response.write(chunk)) await drained(response)
  await nextSlice()
}

async function sendGzipped(
  reply: Extract<Reply, { kind: 'gzipped' }>,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const takesGzip = acceptsGzip(request.headers['accept-encoding'])
  const { bytes } = reply
  if (takesGzip) response.setHeader('content-encoding', 'gzip')
  response.setHeader('content-type', reply.type)
  // A gzip member ends with its uncompressed size (RFC 1952, section 2.3.1).
  response.setHeader('content-length', takesGzip ? bytes.length : bytes.readUInt32LE(bytes.length - 4))
  if (request.method === 'HEAD') response.end()
  else if (takesGzip) response.end(bytes)
  else {
    // The bytes are shared, so a slow client holds only one chunk of its own.
    for (const chunk of inflatedChunks(reply)) {
      if (response.destroyed) break
      await sendChunk(chunk, response)
    }
    response.end()
  }
}

function drained(response: ServerResponse): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      response.off('drain', done)
      response.off('close', done)
      resolve()
    }
    response.once('drain', done)
    response.once('close', done)
    if (response.destroyed) done()
  })
}

/** Yields the body in chunks. */
export function* chunksOf(
  reply: Exclude<Reply, { kind: 'empty' | 'binary' | 'gzipped' }>,
): Generator<string, undefined> {
  if (reply.kind === 'json') {
    yield stringifyJson(reply.value)
    return
  }
  let chunk = ''
  for (const part of partsOf(reply)) {
    chunk += part
    if (chunk.length < CHUNK_LENGTH) continue
    yield chunk
    chunk = ''
  }
  if (chunk !== '') yield chunk
}

function* partsOf(reply: Extract<Reply, { kind: 'list' | 'text' }>): Generator<string> {
  if (reply.kind === 'text') {
    yield* reply.parts
    return
  }
  let separator = `${reply.before ?? ''}[`
  for (const item of reply.items) {
    yield separator + stringifyJson(item)
    separator = ','
  }
  yield `${separator === ',' ? '' : separator}]${reply.after ?? ''}`
}

export function acceptsGzip(header: string | undefined): boolean {
  const weights = new Map<string, number>()
  for (const entry of (header ?? '').toLowerCase().split(',')) {
    const [coding = '', ...parameters] = entry.split(';').map((part) => part.trim())
    const weight = parameters.find((parameter) => parameter.startsWith('q='))
    weights.set(coding, weight === undefined ? 1 : Number(weight.slice('q='.length)))
  }
  return (weights.get('gzip') ?? weights.get('*') ?? 0) > 0
}
