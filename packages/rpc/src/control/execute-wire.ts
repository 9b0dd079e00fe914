/** Encodes and decodes ctl's frames, one per gRPC message. Rows and results are JSON inside protobuf. */

import { assertNever } from '@warren/kernel'
import { warren } from '../generated/control.js'
import { type ControlReply, type ControlRequest, type Json, USAGE_REASONS } from './control-handler.ts'
import type { DataFrame } from './data-channel.ts'

export type ExecuteFrame =
  | { readonly kind: 'request'; readonly request: ControlRequest }
  /** `values` is never empty. */
  | { readonly kind: 'rows'; readonly values: readonly Json[] }
  | { readonly kind: 'reply'; readonly reply: ControlReply }
  | DataFrame

const Frame = warren.control.ControlFrame

export function encodeFrame(frame: ExecuteFrame): Buffer {
  return Frame.encode(toWire(frame)).finish() as Buffer // protobufjs allocates Buffers on Node.
}

/** Returns undefined for a malformed frame. */
export function decodeFrame(bytes: Uint8Array): ExecuteFrame | undefined {
  try {
    return fromWire(Frame.decode(bytes))
  } catch {
    return undefined // The caller ends the stream with a reason.
  }
}

function toWire(frame: ExecuteFrame): warren.control.ControlFrame.$Properties {
  switch (frame.kind) {
    case 'request': {
      const { command, vhost, arguments: words, options, columns } = frame.request
      return {
        request: {
          command,
          arguments: [...words],
          options: JSON.stringify(options),
          columns: [...(columns ?? [])],
          hasColumns: columns !== undefined,
          ...(vhost !== undefined && { vhost }),
        },
      }
    }
    case 'rows': {
      const [row = '', ...moreRows] = frame.values.map((value) => JSON.stringify(value))
      return { row, moreRows }
    }
    case 'reply': {
      const { reply } = frame
      if (reply.kind === 'error')
        return { reply: { error: { exitCode: reply.exitCode, text: reply.text, reason: reply.reason ?? null } } }
      return { reply: { ok: reply.value === undefined ? '' : JSON.stringify(reply.value) } }
    }
    case 'data':
      return { data: frame.bytes }
    case 'taken':
      return { taken: true }
    default:
      return assertNever(frame)
  }
}

function fromWire(frame: warren.control.ControlFrame.$Shape): ExecuteFrame | undefined {
  switch (frame.content) {
    case 'request': {
      const { command, vhost, arguments: words, options, columns, hasColumns } = frame.request
      return {
        kind: 'request',
        request: {
          command: command ?? '',
          arguments: words ?? [],
          options: optionsOf(options ?? '{}'),
          ...(typeof vhost === 'string' && { vhost }),
          ...(hasColumns && { columns: columns ?? [] }),
        },
      }
    }
    case 'row':
      return { kind: 'rows', values: [frame.row, ...(frame.moreRows ?? [])].map((row) => JSON.parse(row) as Json) }
    case 'reply': {
      const { error, ok } = frame.reply
      const reason = USAGE_REASONS.find((known) => known === error?.reason)
      if (error)
        return {
          kind: 'reply',
          reply: { kind: 'error', exitCode: error.exitCode ?? 1, text: error.text ?? '', ...(reason && { reason }) },
        }
      return { kind: 'reply', reply: ok ? { kind: 'ok', value: JSON.parse(ok) as Json } : { kind: 'ok' } }
    }
    case 'data':
      return { kind: 'data', bytes: Buffer.from(frame.data.buffer, frame.data.byteOffset, frame.data.length) }
    case 'taken':
      return { kind: 'taken' }
    default:
      return undefined
  }
}

function optionsOf(text: string): ControlRequest['options'] {
  const parsed: unknown = JSON.parse(text)
  const options: Record<string, string | number | boolean> = {}
  if (typeof parsed !== 'object' || parsed === null) return options
  for (const [name, value] of Object.entries(parsed)) {
    if (typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean') options[name] = value
  }
  return options
}
