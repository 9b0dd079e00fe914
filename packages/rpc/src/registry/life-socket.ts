/**
 * How a process in one container learns that one in another still lives: they share a directory and the kernel, and neither processes nor
 * network. The kernel refuses whoever connects to the socket of a dead process.
 */
import { open } from 'node:fs/promises'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'

export interface LifeSocket {
  /** Removes the file, too. */
  close(): Promise<void>
}

/** Undefined where there can be none: no Linux, or a file system without sockets. */
export async function openLifeSocket(directory: string, file: string): Promise<LifeSocket | undefined> {
  const folder = await open(directory, 'r')
  const server = createServer((socket) => socket.destroy()).unref()
  try {
    await new Promise<void>((resolve, reject) => {
      server.on('error', reject) // The listener stays: a later accept that fails (EMFILE) is harmless.
      server.listen(shortPath(folder.fd, file), resolve)
    })
  } catch {
    await folder.close()
    return undefined
  }
  return {
    async close() {
      await new Promise((resolve) => server.close(resolve))
      await folder.close()
    },
  }
}

export async function isAnswered(directory: string, file: string): Promise<boolean> {
  const folder = await open(directory, 'r')
  try {
    return await new Promise((answer) => {
      const socket = connect(shortPath(folder.fd, file))
      socket.once('connect', () => {
        socket.destroy()
        answer(true)
      })
      // Whatever else goes wrong, whoever may not connect for instance, is no proof.
      socket.once('error', ({ code }: NodeJS.ErrnoException) => answer(code !== 'ECONNREFUSED' && code !== 'ENOENT'))
    })
  } finally {
    await folder.close()
  }
}

/** A socket's path has 107 octets at most, which a data directory may well use up. */
function shortPath(directoryDescriptor: number, file: string): string {
  return join('/proc/self/fd', String(directoryDescriptor), file)
}
