/**
 * Makes `warren --check` check the systemd service: its flags and variables, with its user's permissions. The
 * installation's wrapper asks for that with `WARREN_UNIT`. A check that names a node's flags or configuration files
 * stays that of a node started by hand, and so does another user's check of definitions or variables.
 */
import { accessSync, constants, existsSync, readFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import type { Config } from '@warren/config'
import { installationIn, readUnit, shippedUnit, type Unit } from '@warren/config/service'
import { errorMessage, fail, ok, type Result } from '@warren/kernel'
import { IDENTITY_FILE } from '../lifecycle/identity-file.ts'
import { EXIT_CONFIG, EXIT_UNAVAILABLE, StartError } from '../node/start-error.ts'
import { isWithin } from './service-files.ts'

type Environment = Readonly<Record<string, string | undefined>>

export interface ServiceCheck {
  readonly name: string
  readonly unit: Unit
  /** The unit's flags, followed by those of the check. */
  readonly argv: readonly string[]
  /** The value of `--check-definitions`. That file is the caller's, and not one that the service reads. */
  readonly definitionsPath: string | undefined
}

const EXIT_NO_PERMISSION = 77
/** Each flag of a check, and whether it takes a value. */
const CHECK_FLAGS: ReadonlyMap<string, boolean> = new Map([
  ['--check', false],
  ['--fail-on-warnings', false],
  ['--check-definitions', true],
  ['--check-vhost', true],
])
const FILE_VARIABLES = [
  ...['WARREN_CONFIG', 'WARREN_CONFIG_DIR', 'RABBITMQ_CONFIG_FILE', 'RABBITMQ_CONFIG_FILES'],
  ...['RABBITMQ_ADVANCED_CONFIG_FILE', 'RABBITMQ_CONF_ENV_FILE'],
]

/** Undefined if the command is not a check of the service. */
export function findServiceCheck(
  argv: readonly string[],
  environment: Environment,
): Result<ServiceCheck, StartError> | undefined {
  const name = environment['WARREN_UNIT']
  if (!name || FILE_VARIABLES.some((variable) => environment[variable])) return undefined
  const root = environment['WARREN_INSTALLATION'] || '/'
  const installation = installationIn(root)
  const checkFlags = checkFlagsOf(argv, installation.mainFile)
  if (checkFlags?.includes('--check') !== true) return undefined

  // Another command of the unit itself, such as ExecStartPre, has the unit's user and variables already.
  const isInUnit = environment['INVOCATION_ID'] && environment['WARREN_INSTALLATION'] && !isRoot()
  const shown = readUnit(name, root, environment['WARREN_UNIT_UPGRADE'] === '1')
  const read = !shown.ok && isInUnit ? ok({ ...shippedUnit(root), environment }) : shown
  const { user } = read.ok ? read.value : shippedUnit(root)
  if (!isRoot() && ownUserName() !== user) {
    // The registry exists once the service has run. A check without any input would then pass in the service's place.
    if (hasOwnInput(argv, environment) || !existsSync(installation.registryDirectory)) return undefined
    const text = `only root and the user ${user} can check ${name}. To check another file, name it with --config`
    return refusal(text, EXIT_NO_PERMISSION)
  }
  if (!read.ok) return refusal(`${read.error}. Run the check as root`, EXIT_UNAVAILABLE)
  const unit = read.value
  if (unit.problems.length > 0) return refusal(unit.problems.join('\n'), EXIT_CONFIG)
  if (unit.argv === undefined) {
    const text = `${name} starts the node through another program, so its flags are unknown. Give them to this command`
    return refusal(text, EXIT_UNAVAILABLE)
  }
  const definitionsPath = checkFlags.findLast((_, at) => checkFlags[at - 1] === '--check-definitions')
  return ok({ name, unit, argv: [...unit.argv, ...checkFlags], definitionsPath })
}

/** True if the caller has given a file or a node's variable, which the check of a node started by hand can use. */
function hasOwnInput(argv: readonly string[], environment: Environment): boolean {
  const isSetting = (name: string): boolean => /^(?:RABBITMQ_|WARREN_(?!UNIT|INSTALLATION))/.test(name)
  return argv.some((word) => /^--(?:config|check-definitions)/.test(word)) || Object.keys(environment).some(isSetting)
}

/** Undefined if there is any other flag. The service's own main file does not count as one. */
function checkFlagsOf(argv: readonly string[], mainFile: string): readonly string[] | undefined {
  const words = argv.flatMap((word) => /^(--[\w-]+)=(.*)$/s.exec(word)?.slice(1) ?? [word])
  const flags: string[] = []
  for (let flag = words.shift(); flag !== undefined; flag = words.shift()) {
    if (flag === '--config' && resolve(words.shift() ?? '') === mainFile) continue
    const takesValue = CHECK_FLAGS.get(flag)
    if (takesValue === undefined) return undefined
    flags.push(flag, ...words.splice(0, takesValue ? 1 : 0))
  }
  return flags
}

/** Gives up root's privileges for good. Fails with a message for the operator. */
export function becomeServiceUser({ user, groups: [group = user, ...others] }: Unit): Result<undefined, string> {
  if (!isRoot()) return ok(undefined)
  try {
    // Node's type declarations lack this function.
    const { initgroups } = process as unknown as { initgroups(user: string | number, group: string | number): void }
    initgroups(idOrName(user), idOrName(group))
    process.setgid?.(idOrName(group)) // This precedes `getgroups`, whose result includes the current group.
    process.setgroups?.([...(process.getgroups?.() ?? []), ...others.map(idOrName)])
    process.setuid?.(idOrName(user))
    return ok(undefined)
  } catch (error) {
    return fail(`the check cannot run as the service's user ${user}: ${errorMessage(error)}`)
  }
}

/** The reasons why the service would not start, although its files are valid. `readFiles` are those of the configuration. */
export function serviceProblems(config: Config, unit: Unit, readFiles: Iterable<string>): readonly string[] {
  const { dataDirectory, amqpSocketPaths, definitionsFile } = config
  const inputs = new Set([...readFiles, ...tlsFilesIn(config), ...(definitionsFile ? [definitionsFile] : [])])
  const hidden = [...inputs].filter((file) => unit.hiddenDirectories.some((parent) => isWithin(file, parent)))
  // systemd creates the socket directory at the start.
  const sockets = amqpSocketPaths.map(dirname).filter((directory) => directory !== config.openSocketDirectory)
  return [
    ...hidden.map((file) => `${file} is hidden by the service's sandbox. Move the file to /etc/warren`),
    ...[dataDirectory, ...sockets].flatMap((directory) => writeProblem(directory, unit) ?? []),
    ...unit.requiredPaths
      .filter(isMissing)
      .map((path) => `${path} is in the service's ReadWritePaths, but does not exist. Create it, or remove that entry`),
    ...nameProblems(config),
  ]
}

/** The node starts without its log files, so these are only warnings. */
export function logWarnings({ logOutputs }: Config, unit: Unit): readonly string[] {
  const directories = logOutputs.flatMap((output) => (output.kind === 'file' ? [dirname(output.path)] : []))
  return [...new Set(directories)].flatMap((directory) => writeProblem(directory, unit) ?? [])
}

function writeProblem(directory: string, { writablePaths, user }: Unit): string | undefined {
  if (writablePaths?.some((parent) => isWithin(directory, parent)) === false) {
    const advice = `add ReadWritePaths=${directory} with "systemctl edit warren"`
    return isMissing(directory)
      ? `${directory} does not exist, and the service's sandbox cannot create it. Use a directory in /var/lib/warren or /var/log/warren, or create this one for the user ${user} and ${advice}`
      : `${directory} is read-only in the service's sandbox: ${advice}`
  }
  try {
    accessSync(directory, constants.W_OK)
    return undefined
  } catch (error) {
    // systemd or the node creates a missing directory.
    return isMissing(directory) ? undefined : `the user ${user} cannot write to ${directory}: ${errorMessage(error)}`
  }
}

/** False for a path that the service's user is only not permitted to reach. */
function isMissing(path: string): boolean {
  try {
    accessSync(path)
    return false
  } catch (error) {
    return Error.isError(error) && 'code' in error && error.code === 'ENOENT'
  }
}

/** A standalone node takes a new name by itself, and a pending request may rename any node. */
function nameProblems({ dataDirectory, nodeName, isNodeNamed }: Config): readonly string[] {
  const file = join(dataDirectory, IDENTITY_FILE)
  if (!existsSync(file) || existsSync(join(dataDirectory, 'boot-intent.json'))) return []
  try {
    const { name, contacts, incarnation } = JSON.parse(readFileSync(file, 'utf8'))
    if (name === nodeName || (contacts.length === 0 && (!isNodeNamed || incarnation === 0))) return []
    return [
      `the data directory belongs to node ${name}, not to ${nodeName}. Restore the old name, or stop the node and run "ctl rename_cluster_node ${name} ${nodeName}"`,
    ]
  } catch (error) {
    return [`${file} cannot be read: ${errorMessage(error)}`]
  }
}

/** The certificates and keys of all listeners and clients, wherever the configuration has them. */
function tlsFilesIn(value: unknown): readonly string[] {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return []
  const entries: [unknown, unknown][] = value instanceof Map ? [...value] : Object.entries(value)
  return entries.flatMap(([key, member]) =>
    typeof member === 'string' && /^(?:caCert|cert|key)File$/.test(String(key)) ? [member] : tlsFilesIn(member),
  )
}

function idOrName(text: string): string | number {
  return /^\d+$/.test(text) ? Number(text) : text
}

function isRoot(): boolean {
  return process.getuid?.() === 0
}

function ownUserName(): string | undefined {
  try {
    return userInfo().username
  } catch {
    return undefined // The user has no entry in /etc/passwd.
  }
}

function refusal(text: string, exitCode: number): Result<never, StartError> {
  return fail(new StartError(text, exitCode))
}
