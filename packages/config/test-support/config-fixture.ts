/** Loads a configuration from files in memory, for tests. */
import { basename, dirname } from 'node:path'
import { fail, ok } from '@warren/kernel'
import type { FileResult } from '../src/file/file-system.ts'
import { type Config, loadConfig } from '../src/load-config.ts'

export interface Given {
  /** By path. An error stands for a file or directory that cannot be read. */
  readonly files?: Readonly<Record<string, string | Error>>
  readonly environment?: Readonly<Record<string, string>>
  readonly argv?: readonly string[]
}

export const MAIN = '/etc/rabbitmq/rabbitmq.conf'
export const ADVANCED = '/etc/rabbitmq/advanced.config'

/** A string is the text of `rabbitmq.conf`. */
export function load(given: Given | string): ReturnType<typeof loadConfig> {
  const { files = {}, environment = {}, argv }: Given = typeof given === 'string' ? { files: { [MAIN]: given } } : given
  const readFile = (path: string): FileResult<string> => {
    const file = files[path] ?? new Error('ENOENT: no such file')
    return typeof file === 'string' ? ok(file) : { ...fail(file.message), code: file.message.split(':')[0] }
  }
  return loadConfig({
    argv: argv ?? (files[MAIN] === undefined ? [] : ['--config', MAIN]),
    environment,
    hostName: 'hare.example.org',
    homeDirectory: '/home/op',
    workingDirectory: '/srv',
    memoryBytes: 8e9,
    readFile,
    listDirectory(directory) {
      const names = Object.keys(files).flatMap((path) => (dirname(path) === directory ? [basename(path)] : []))
      const entry = readFile(directory)
      if (names.length > 0) return ok(names)
      return entry.ok ? { ...fail('ENOTDIR: not a directory'), code: 'ENOTDIR' } : entry
    },
  })
}

export function config(given: Given | string): Config {
  const loaded = load(given)
  if (!loaded.ok) throw new Error(loaded.error.problems.join('\n'))
  if (loaded.value.kind !== 'config') throw new Error(loaded.value.kind)
  return loaded.value.config
}

export function problems(given: Given | string): readonly string[] {
  const loaded = load(given)
  return loaded.ok ? [] : loaded.error.problems
}

export function warnings(given: Given | string): readonly string[] {
  return config(given).warnings
}

/** `advanced.config` with these applications, beside a `rabbitmq.conf` with these lines. */
export function advanced(applications: string, lines = ''): Given {
  return { files: { [MAIN]: lines, [ADVANCED]: `[${applications}].` } }
}
