/**
 * Asks systemd how it would start a unit, with its drop-ins. The result is only data: no variable of the unit enters
 * the environment of this process, which may be root's.
 */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { fail, ok, type Result } from '@warren/kernel'
import { type FileSources, matchingFiles } from '../file/config-files.ts'
import { FILES, type FileSystem, isAbsent } from '../file/file-system.ts'
import { type Environment, SERVICE_FLAG, SERVICE_USER } from './installation.ts'
import {
  type BindMount,
  CREDENTIAL_PROPERTIES,
  type Credential,
  credentialsDirectory,
  parseBindMount,
  parseCredentials,
} from './unit-files.ts'

export interface Unit {
  /** The arguments of `warren`. Undefined if the unit starts it through a shell or another script. */
  readonly argv: readonly string[] | undefined
  readonly environment: Environment
  readonly workingDirectory: string
  readonly user: string
  /** The primary group comes first. */
  readonly groups: readonly string[]
  /** The directories whose contents the sandbox hides. */
  readonly hiddenDirectories: readonly string[]
  /** Undefined if the sandbox does not restrict writing, or in a way that is not evaluated here. */
  readonly writablePaths: readonly string[] | undefined
  /** The entries of `ReadWritePaths` without which systemd cannot start the unit, and which it does not create. */
  readonly requiredPaths: readonly string[]
  readonly bindMounts: readonly BindMount[]
  /** Their directory is the variable `CREDENTIALS_DIRECTORY`. */
  readonly credentials: readonly Credential[]
  /** The files with variables that could not be read. */
  readonly problems: readonly string[]
}

const OWN_DIRECTORIES = {
  StateDirectory: '/var/lib',
  LogsDirectory: '/var/log',
  CacheDirectory: '/var/cache',
  RuntimeDirectory: '/run',
}
/** With one of these, a path can mean another file to the service. */
const MOUNTS = ['BindPaths', 'BindReadOnlyPaths', 'TemporaryFileSystem', 'RootDirectory', 'RootImage']
const PROPERTIES = [
  ...['LoadState', 'DropInPaths', 'ExecStart', 'Environment', 'EnvironmentFiles', 'UnsetEnvironment'],
  ...['WorkingDirectory', 'User', 'Group', 'SupplementaryGroups'],
  ...['ProtectSystem', 'ProtectHome', 'PrivateTmp', 'ReadWritePaths', ...Object.keys(OWN_DIRECTORIES), ...MOUNTS],
  ...CREDENTIAL_PROPERTIES,
]
const PROGRAMS = ['warren', 'warren.js', 'rabbitmq-server']
const TEMPORARY_DIRECTORIES = ['/tmp', '/var/tmp']
const HOME_DIRECTORIES = ['/home', '/root', '/run/user']
/** systemd answers within milliseconds, unless it is reloading its units. */
const SYSTEMCTL_MS = 30_000
const QUOTED_OR_ESCAPED = /"((?:\\[\s\S]|[^"\\])*)"|'([^']*)'|\\([\s\S])/g
const WORD = /(?:"(?:\\[\s\S]|[^"\\])*"|'[^']*'|\\[\s\S]|\S)+/g
/** In a file of variables, only a quote at the start of the value can span lines. */
const ASSIGNMENT = /^[ \t]*(\w+)[ \t]*=[ \t]*(?:("(?:\\[\s\S]|[^"\\])*"|'[^']*')|((?:\\[\s\S]|[^\n\\])*))/gm

/** The unit as Warren ships it, for a machine on which systemd does not run or has not loaded the unit. */
export function shippedUnit(root: string): Unit {
  return {
    argv: [SERVICE_FLAG],
    environment: { WARREN_INSTALLATION: root },
    workingDirectory: '/',
    user: SERVICE_USER,
    groups: [SERVICE_USER],
    hiddenDirectories: [],
    writablePaths: undefined,
    requiredPaths: [],
    bindMounts: [],
    credentials: [],
    problems: [],
  }
}

/** With `isUpgrade`, the result is the unit as it will be once this release's file has replaced the loaded one. */
export function readUnit(name: string, root: string, isUpgrade = false): Result<Unit, string> {
  if (!existsSync(join(root, 'run/systemd/system'))) return ok(shippedUnit(root))
  const args = ['show', `--property=${PROPERTIES.join()}`, '--', name]
  const { status, stdout, stderr, error } = spawnSync('systemctl', args, { encoding: 'utf8', timeout: SYSTEMCTL_MS })
  if (status !== 0) return fail(`systemctl could not show ${name}: ${error?.message ?? stderr.trim()}`)
  return ok(parseUnit(stdout, { name, root, isUpgrade }, FILES))
}

/** `text` is the output of `systemctl show`. */
export function parseUnit(
  text: string,
  given: { name: string; root: string; isUpgrade: boolean },
  files: FileSystem,
): Unit {
  const lines = text.split('\n')
  const all = (key: string): string[] =>
    lines.flatMap((line) => (line.startsWith(`${key}=`) ? [line.slice(key.length + 1)] : []))
  const one = (key: string): string => all(key)[0] ?? ''
  const words = (key: string): string[] => (one(key).match(WORD) ?? []).map(unquoted)
  if (one('LoadState') === 'masked' || one('LoadState') === 'not-found') return shippedUnit(given.root)

  const problems: string[] = []
  const sources = { ...files, workingDirectory: '/', environment: {} }
  const credentials = parseCredentials(all, [one('FragmentPath'), ...words('DropInPaths')], files)
  const variables = new Map([
    ...(credentials.length > 0
      ? [['CREDENTIALS_DIRECTORY', credentialsDirectory(one('Id') || given.name)] as const]
      : []),
    ...(given.isUpgrade ? [['WARREN_INSTALLATION', given.root] as const] : []),
    ...words('Environment').map((word) => [word.replace(/=.*/s, ''), word.replace(/^.*?=/s, '')] as const),
    ...all('EnvironmentFiles').flatMap((line) => readVariables(line, sources, problems)),
  ])
  for (const name of words('UnsetEnvironment')) variables.delete(name)
  const environment = Object.fromEntries(variables)

  const replacesCommand = (dropIn: string): boolean => {
    const content = files.readFile(dropIn)
    return content.ok && /^\s*ExecStart\s*=/m.test(content.value)
  }
  const getsNewCommand = given.isUpgrade && !words('DropInPaths').some(replacesCommand)
  const hasMounts = MOUNTS.some((key) => one(key) !== '')
  const temporary = ['', 'no'].includes(one('PrivateTmp')) ? [] : TEMPORARY_DIRECTORIES
  const homes = ['yes', 'tmpfs'].includes(one('ProtectHome')) ? HOME_DIRECTORIES : []
  const created = Object.entries(OWN_DIRECTORIES).flatMap(([key, parent]) =>
    words(key).map((name) => join(parent, name)),
  )
  const required = words('ReadWritePaths').filter((path) => path.startsWith('/') && !created.includes(resolve(path)))
  const writable = [
    ...created,
    ...words('ReadWritePaths').map((path) => path.replace(/^[-+]+/, '')),
    ...temporary,
    '/dev',
  ]
  const user = one('User') || 'root'
  return {
    argv: getsNewCommand ? [SERVICE_FLAG] : argumentsOf(one('ExecStart'), environment),
    environment,
    workingDirectory: one('WorkingDirectory').replace(/^[!-]/, '') || '/',
    user,
    groups: [one('Group') || user, ...words('SupplementaryGroups')],
    hiddenDirectories: hasMounts ? [] : [...homes, ...temporary],
    writablePaths: hasMounts || given.isUpgrade || one('ProtectSystem') !== 'strict' ? undefined : writable,
    requiredPaths: hasMounts ? [] : required,
    bindMounts: [...words('BindPaths'), ...words('BindReadOnlyPaths')].map(parseBindMount),
    credentials,
    problems,
  }
}

/** systemctl prints the words of a command without quotes, and before the expansion of variables. */
function argumentsOf(execStart: string, environment: Environment): readonly string[] | undefined {
  const words = /argv\[\]=(.*?) ; ignore_errors=/.exec(execStart)?.[1]?.split(' ') ?? []
  const at = words.findIndex((word) => PROGRAMS.includes(basename(word)))
  if (at < 0 || /^(?:ba|da)?sh$/.test(basename(words[0] ?? ''))) return undefined

  const argv: string[] = []
  let isInValue = false
  for (const word of words.slice(at + 1)) {
    const name = /^\$(\w+)$/.exec(word)?.[1]
    const expanded = word.replaceAll(/\$\{(\w+)\}/g, (_, variable: string) => environment[variable] ?? '')
    if (name !== undefined) argv.push(...(environment[name]?.match(WORD) ?? []).map(unquoted))
    // `warren` has only flags, so a second word after a flag continues a value that contains a space.
    else if (isInValue && !word.startsWith('-')) argv.push(`${argv.pop()} ${expanded}`)
    else argv.push(expanded)
    isInValue = name === undefined && !word.startsWith('-')
  }
  return argv
}

/** `line` is the value of the property: `/etc/default/warren (ignore_errors=yes)`. */
function readVariables(line: string, sources: FileSources, problems: string[]): (readonly [string, string])[] {
  const [, pattern, isOptional] = /^(.*) \(ignore_errors=(yes)?(?:no)?\)$/.exec(line) ?? []
  if (pattern === undefined) return []
  return matchingFiles(pattern, sources, problems).flatMap((file) => {
    const content = sources.readFile(file)
    if (!content.ok) {
      if (!(isOptional && isAbsent(content))) problems.push(`${file}: cannot be read: ${content.error}`)
      return []
    }
    const assignments = content.value.replaceAll(/\r\n?/g, '\n').matchAll(ASSIGNMENT)
    return [...assignments].map(([, name = '', quoted, plain = '']) => {
      const value = quoted === undefined ? plain.trimEnd().replaceAll(/\\(?:\n|(.))/g, '$1') : unquoted(quoted)
      return [name, value] as const
    })
  })
}

function unquoted(word: string): string {
  return word.replace(
    QUOTED_OR_ESCAPED,
    (_, double?: string, single?: string, escaped?: string) =>
      double?.replaceAll(/\\(?:\n|(["\\$`]))/g, '$1') ?? single ?? escaped ?? '',
  )
}
