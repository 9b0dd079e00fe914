/** Reads the machine's configuration files as text. */
import { closeSync, openSync, readdirSync, readSync } from 'node:fs'
import { decodeText, errorCode, errorMessage, fail, ok, type Result } from '@warren/kernel'

/** A failure has the text for the operator, and the system's error code if there is one. */
export type FileResult<Value> = Result<Value, string> & { readonly code?: string | undefined }

export interface FileSystem {
  readonly readFile: (file: string) => FileResult<string>
  /** The names of the files in a directory, without its subdirectories. */
  readonly listDirectory?: (directory: string) => FileResult<readonly string[]>
}

/** RabbitMQ's fully commented example file has 40 kB. */
export const FILE_BYTES_MAX = 1024 ** 2
/** Erlang's way to declare the encoding, in one of the first two lines. */
const LATIN_1 = /^(?:.*\r?\n)?%.{0,200}coding\s*[:=]\s*latin-?1/i

/** True if the error means that the path does not exist. After any other error, the file may hold settings. */
export function isAbsent({ code }: FileResult<unknown>): boolean {
  return code === 'ENOENT' || code === 'ENOTDIR'
}

export const FILES: Required<FileSystem> = {
  readFile(file) {
    const bytes = attempt(() => readBounded(file))
    if (!bytes.ok) return bytes
    if (bytes.value.length > FILE_BYTES_MAX) return fail(`the file is larger than ${FILE_BYTES_MAX} bytes`)
    return decodeConfigText(bytes.value)
  },
  listDirectory: (directory) =>
    attempt(() =>
      readdirSync(directory, { withFileTypes: true })
        .filter((entry) => !entry.isDirectory()) // Not isFile(): Kubernetes mounts symbolic links.
        .map(({ name }) => name),
    ),
}

/** Invalid bytes are tolerated in comments, where they become U+FFFD. A value with that character is refused later. */
export function decodeConfigText(bytes: Buffer): Result<string, string> {
  const text = decodeText(bytes)
  if (text.ok) return text
  if (LATIN_1.test(bytes.toString('latin1', 0, 1000))) return ok(bytes.toString('latin1'))
  const lenient = bytes.toString('utf8')
  const line = lenient.split(/\r\n|\n|\r/).findIndex((one) => /^[^#%]*\uFFFD/.test(one))
  return line < 0 ? ok(lenient) : fail(`line ${line + 1} is not valid UTF-8: save the file as UTF-8`)
}

/** Stops one byte past the limit: a device or a pipe has no size to check first. */
function readBounded(file: string): Buffer {
  const descriptor = openSync(file, 'r')
  try {
    const buffer = Buffer.allocUnsafe(FILE_BYTES_MAX + 1)
    for (let size = 0; ;) {
      const count = readSync(descriptor, buffer, size, buffer.length - size, null)
      if (count === 0) return buffer.subarray(0, size)
      size += count
    }
  } finally {
    closeSync(descriptor)
  }
}

function attempt<T>(action: () => T): FileResult<T> {
  try {
    return ok(action())
  } catch (error) {
    return { ...fail(errorMessage(error)), code: errorCode(error) }
  }
}
