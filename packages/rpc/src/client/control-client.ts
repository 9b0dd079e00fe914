/** The client with which ctl runs commands on a node, one stream per command. Every failure is a typed value. */
import { afterLongDelay, fail, type NodeId, type NodeName, ok, type Result, type Timer } from '@warren/kernel'
import { Cookie } from '../auth/cookie.ts'
import { type DialError, dial } from '../connect/dial.ts'
import { CHECKED_PREFIX, type ControlRequest, type Json, type UsageReason } from '../control/control-handler.ts'
import { DataChannel } from '../control/data-channel.ts'
import { decodeFrame, encodeFrame } from '../control/execute-wire.ts'
import { type ByteStream, EXECUTE_PATH } from '../streams/byte-stream.ts'
import type { Encryption } from '../tls/cookie-tls.ts'
import type { TlsIdentity } from '../tls/tls-identity.ts'
import { status } from '../wire/grpc-status.ts'

/** The command failed on the node, which chose the text and the exit code. */
interface CommandFailed {
  readonly kind: 'commandFailed'
  readonly exitCode: number
  readonly reason?: UsageReason
  readonly text: string
}

export type ControlFailure =
  | CommandFailed
  | {
      readonly kind: 'unreachable'
      readonly host: string
      readonly port: number
      readonly reason: 'unknownHost' | 'refused' | 'noAnswer' | 'notWarren' | 'otherNode'
      readonly text: string
    }
  | { readonly kind: 'cookieMismatch'; readonly host: string; readonly port: number; readonly text: string }
  | { readonly kind: 'versionMismatch'; readonly host: string; readonly port: number; readonly text: string }
  | { readonly kind: 'tlsMismatch'; readonly host: string; readonly port: number; readonly text: string }
  | { readonly kind: 'timeout'; readonly timeoutMs: number }
  /** The connection broke after the request was sent, so the command may or may not have run. */
  | { readonly kind: 'connectionLost'; readonly text: string }

export interface ExecuteOptions {
  readonly address: { readonly host: string; readonly port: number; readonly expectedName?: string | undefined }
  readonly cookie: Uint8Array
  /** Omitted if this side has no certificate. */
  readonly tls?: TlsIdentity | undefined
  /** Applies without a certificate. Default: `required`. */
  readonly encryption?: Encryption | undefined
  /** The host name that the node's certificate must match. Default: the host of `address`. */
  readonly tlsHost?: string | undefined
  /** The client's name in the node's log, such as `ctl-4711@host`. */
  readonly clientName: string
  readonly request: ControlRequest
  readonly timeoutMs: number
  readonly onRow: (row: Json) => void
  /** Receives the command's data channel, before any row. */
  readonly onChannel?: (channel: DataChannel) => void
  /** Ends the command as a lost connection. */
  readonly signal?: AbortSignal
}

const CANCELLED: ControlFailure = { kind: 'connectionLost', text: 'cancelled' }
const CONNECT_MS = 10_000
const ROW_BYTES_MAX = 256 * 1024 * 1024 // Exported definitions are a single value.

/** Runs one command on a node. Never rejects. */
export async function executeControl(options: ExecuteOptions): Promise<Result<Json | undefined, ControlFailure>> {
  // Imported late, because a node needs grpc-js only while it looks for its peers.
  const { CallStream } = await import('../streams/call-stream.ts')
  if (options.signal?.aborted === true) return fail(CANCELLED)
  const { host, port, expectedName } = options.address
  return new Promise((resolve) => {
    let stream: ByteStream | undefined
    const channel = new DataChannel((frame) => stream?.send(encodeFrame(frame)))
    options.onChannel?.(channel)
    options.signal?.addEventListener('abort', () => finish(fail(CANCELLED)))
    const finish = (result: Result<Json | undefined, ControlFailure>) => {
      timer.cancel()
      dialing.cancel()
      channel.close()
      stream?.abort(status.CANCELLED, 'done')
      resolve(result)
    }
    const timedOut = () => finish(fail({ kind: 'timeout', timeoutMs: options.timeoutMs }))
    const timer = afterLongDelay(startTimer, options.timeoutMs, timedOut)
    const dialing = dial({
      address: { host, clusterPort: port, expectedName },
      path: EXECUTE_PATH,
      purpose: 'ctl',
      cookie: new Cookie(options.cookie),
      tls: options.tls,
      encryption: options.encryption,
      tlsHost: options.tlsHost,
      self: { id: '' as NodeId, name: options.clientName as NodeName, incarnation: 0 },
      timeoutMs: Math.min(CONNECT_MS, options.timeoutMs),
      messageBytesMax: ROW_BYTES_MAX,
      openCall: (call) => new CallStream(call),
      listener: {
        onFailed: (error) => finish(fail(failureOf(error, host, port))),
        onOpen: (opened, peer) => {
          stream = opened
          opened.listener = {
            onMessage: (message) => receive(message, options.onRow, channel, finish),
            onEnd: (end) => finish(fail({ kind: 'connectionLost', text: end.text })),
          }
          opened.send(encodeFrame({ kind: 'request', request: requestFor(peer.release, options.request) }))
        },
      },
    })
  })
}

/**
 * A node that reports no release is too old for checked commands. It refuses them by name, but would write the arguments to
 * its audit log, because it cannot know that they include a password.
 */
function requestFor(release: string | undefined, request: ControlRequest): ControlRequest {
  return release === undefined && request.command.startsWith(CHECKED_PREFIX) ? { ...request, arguments: [] } : request
}

function receive(
  message: Buffer,
  onRow: (row: Json) => void,
  channel: DataChannel,
  finish: (result: Result<Json | undefined, ControlFailure>) => void,
): void {
  const frame = decodeFrame(message)
  switch (frame?.kind) {
    case 'rows':
      for (const value of frame.values) onRow(value)
      return
    case 'data':
    case 'taken':
      if (!channel.take(frame)) finish(fail({ kind: 'connectionLost', text: 'the node sent too much data' }))
      return
    case 'reply':
      if (frame.reply.kind === 'ok') finish(ok(frame.reply.value))
      else finish(fail({ ...frame.reply, kind: 'commandFailed' }))
      return
    default:
      finish(fail({ kind: 'connectionLost', text: 'the node sent an invalid response' }))
  }
}

function failureOf(error: DialError, host: string, port: number): ControlFailure {
  const { text } = error
  switch (error.kind) {
    case 'cookieMismatch':
    case 'versionMismatch':
    case 'tlsMismatch':
      return { kind: error.kind, host, port, text }
    case 'unknownHost':
    case 'refused':
    case 'noAnswer':
    case 'otherNode':
      return { kind: 'unreachable', host, port, reason: error.kind, text }
    case 'notWarren':
    case 'malformed':
    case 'notRunning':
    case 'wrongNode':
    case 'duplicate':
      return { kind: 'unreachable', host, port, reason: 'notWarren', text }
  }
}

function startTimer(delayMs: number, callback: () => void): Timer {
  const handle = setTimeout(callback, delayMs)
  return { cancel: () => clearTimeout(handle) }
}
