/** The copy of RabbitMQ's configuration directory. Symbolic links are followed. */
import { readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs'
import { join } from 'node:path'

/** These limits stop the walk of a directory that was named by mistake, and of symbolic links that form a loop. */
const ENTRIES_MAX = 10_000
const DEPTH_MAX = 10
/** The largest file is that of `load_definitions`, and a string holds at most twice this size. */
const FILE_BYTES_MAX = 256 * 1024 ** 2

/** Its methods throw errors with a text for the operator. */
export class SourceDirectory {
  /** As the operator has written it. */
  readonly path: string
  /** The regular files, relative to `path`. */
  readonly names: readonly string[]

  constructor(path: string) {
    const names: string[] = []
    let entries = 0
    const walk = (directory: string, depth: number): void => {
      for (const name of readdirSync(join(path, directory)).sort()) {
        entries += 1
        if (entries > ENTRIES_MAX || depth > DEPTH_MAX)
          throw new Error(
            `${path} has more than ${ENTRIES_MAX} entries or ${DEPTH_MAX} levels. Name a copy of /etc/rabbitmq`,
          )
        const file = join(path, directory, name)
        const status = statSync(file, { throwIfNoEntry: false })
        // On RabbitMQ's machine, the link may lead to settings that restrict access.
        if (status === undefined)
          throw new Error(
            `${file} is a symbolic link to ${readlinkSync(file)}, which does not exist. Copy RabbitMQ's directory with cp -rL or tar -h, or remove the link`,
          )
        if (status.isDirectory()) walk(join(directory, name), depth + 1)
        else if (status.isFile()) names.push(join(directory, name))
      }
    }
    walk('', 0)
    this.path = path
    this.names = names
  }

  /** The file with this name, or the files below the directory with this name. */
  filesAt(name: string): readonly string[] {
    return this.names.filter((one) => one === name || one.startsWith(`${name}/`))
  }

  read(name: string): Buffer {
    return readLimited(join(this.path, name))
  }
}

export function readLimited(file: string): Buffer {
  const status = statSync(file)
  if (!status.isFile()) throw new Error(`${file} is not a regular file`)
  if (status.size > FILE_BYTES_MAX) throw new Error(`${file} is larger than ${FILE_BYTES_MAX} bytes`)
  return readFileSync(file)
}
