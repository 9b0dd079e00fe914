/** Opens Unix domain sockets. The file of a socket outlives a process that was killed. */
import { lstat, stat, unlink } from 'node:fs/promises'
import { connect } from 'node:net'
import { dirname } from 'node:path'

/** Precedes the path wherever a socket is shown in place of an IP address. */
export const UNIX_PREFIX = 'unix:'

/** Calls `open` once a stale socket is removed. Rejects with a text for the operator if the path cannot be used. */
export async function openUnixSocket<T>(path: string, open: () => Promise<T>): Promise<T> {
  // libuv reports a missing directory as a denied permission.
  await stat(dirname(path))
  const existing = await lstat(path).catch(() => undefined) // `open` reports any other problem than absence.
  if (existing !== undefined) {
    if (!existing.isSocket()) throw new Error('the path exists and is not a socket')
    const code = await connectionError(path)
    if (code === undefined || code === 'EAGAIN') throw new Error('another process listens on it')
    if (code === 'ECONNREFUSED') await unlink(path)
    else if (code !== 'ENOENT') throw new Error(`it may belong to another process (${code})`)
  }
  return open()
}

/** Undefined if the socket accepts a connection. A local connection never waits. */
export function connectionError(path: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ path }, () => {
      socket.destroy()
      resolve(undefined)
    })
    socket.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message))
  })
}
