/**
 * Opens and probes TCP ports. A port in the ephemeral range (Linux: net.ipv4.ip_local_port_range) may be in use by any
 * outgoing connection of the machine, and stays reserved for a minute after that connection ends, so opening it is
 * retried.
 */

import { lookup } from 'node:dns/promises'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Log } from '@warren/kernel'
import { connectionError, UNIX_PREFIX } from './unix-sockets.ts'

const WAIT_MS_MAX = 70_000
const TRY_AGAIN_MS = 500

interface PortWait {
  /** Undefined: every interface. */
  readonly host: string | undefined
  readonly port: number
  readonly log: Log
  /** Returns false when the port is no longer needed. */
  readonly isWanted?: () => boolean
  /** Whether another process listens on the port, in which case waiting does not help. */
  readonly accepts?: typeof accepts
}

/** Rejects with the error of `open`, without waiting if another process listens on the port. */
export async function openWhenFree<T>(wait: PortWait, open: () => Promise<T>): Promise<T> {
  const { host = '::', port, log, isWanted = () => true } = wait
  const deadlineMs = performance.now() + WAIT_MS_MAX
  for (let isLogged = false; ; isLogged = true) {
    try {
      return await open()
    } catch (error) {
      const isTaken = Error.isError(error) && 'code' in error && error.code === 'EADDRINUSE'
      if (!isTaken || !isWanted() || performance.now() > deadlineMs) throw error
      if (await (wait.accepts ?? accepts)(port, host)) throw error
      if (!isLogged) {
        const advice = `reserve the port with net.ipv4.ip_local_reserved_ports=${port} on Linux`
        log.warn('listener port is in use by an outgoing connection: waiting for it to become free', { port, advice })
      }
      await sleep(TRY_AGAIN_MS)
    }
  }
}

const PROBE_MS = 5000
const EVERY_INTERFACE: ReadonlySet<string> = new Set(['[::]', '::', '0.0.0.0'])

/** Whether a listener of this machine accepts connections. `address` is the one that it is bound to. */
export function accepts(port: number, address: string): Promise<boolean> {
  if (address.startsWith(UNIX_PREFIX))
    return connectionError(address.slice(UNIX_PREFIX.length)).then((code) => code === undefined)
  const host = EVERY_INTERFACE.has(address) ? 'localhost' : address.replace(/^\[|\]$/g, '')
  return new Promise((answer) => {
    const socket = connect({ port, host })
    const finish = (isAccepted: boolean): void => {
      socket.destroy()
      answer(isAccepted)
    }
    socket.setTimeout(PROBE_MS, () => finish(false))
    socket.once('connect', () => finish(true))
    socket.once('error', () => finish(false))
  })
}

/** Texts for operators, by Node's error code. */
export const NETWORK_ERRORS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection reset',
  EPIPE: 'connection reset',
  ENOTFOUND: 'unknown host',
  EAI_AGAIN: 'DNS lookup failed',
  ETIMEDOUT: 'connection timed out',
  EHOSTUNREACH: 'no route to host',
}

/** Whether the host name resolves. */
export async function resolves(host: string): Promise<boolean> {
  try {
    await lookup(host)
    return true
  } catch {
    return false // The name is unknown, or no name server responds.
  }
}
