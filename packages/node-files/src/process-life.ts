/** Checks whether the process that a file names is still running. */
import { open, readFile } from 'node:fs/promises'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'

export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch (error) {
    return Error.isError(error) && 'code' in error && error.code === 'EPERM' // EPERM: it runs as another user.
  }
}

/**
 * Returns the boot id and start time of a process, which identify it uniquely (proc(5), field 22 of stat). A zombie
 * gets a different value than it had while running. Returns undefined if there is no such process or no /proc.
 */
export async function startOf(pid: number): Promise<string | undefined> {
  const stat = await textOf(`/proc/${pid}/stat`)
  const bootId = await textOf('/proc/sys/kernel/random/boot_id')
  if (stat === undefined) return undefined
  // The command in parentheses may contain spaces, but the fields after the last parenthesis do not.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  const [state] = fields
  return `${bootId?.trim() ?? ''}/${state === 'Z' ? 'ended' : (fields[19] ?? '')}`
}

async function textOf(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8')
  } catch {
    return undefined // There is no /proc, or the process has exited.
  }
}

interface LifeSocket {
  /** Also removes the socket file. */
  close(): Promise<void>
}

/**
 * Lets a process in another container check that this one is alive. Containers share the directory and the kernel, but
 * neither process ids nor a network, and the kernel refuses connections to the socket of a dead process. Undefined if
 * the system is not Linux or the file system has no sockets.
 */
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
      // Other errors, such as a lack of permission, do not prove that the process is dead.
      socket.once('error', ({ code }: NodeJS.ErrnoException) => answer(code !== 'ECONNREFUSED' && code !== 'ENOENT'))
    })
  } finally {
    await folder.close()
  }
}

/** A socket path is limited to 107 bytes, which the path of a data directory can exceed. */
function shortPath(directoryDescriptor: number, file: string): string {
  return join('/proc/self/fd', String(directoryDescriptor), file)
}
