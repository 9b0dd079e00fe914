/**
 * `ctl migrate config`: converts a copy of RabbitMQ's configuration directory into one directory for each new machine.
 * It writes only if the files of all machines load, never changes the copy, and replaces no file.
 */
import { lstatSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { errorMessage, fail, ok, type Result, redact } from '@warren/kernel'
import { type Environment, type Installation, installationIn } from '../service/installation.ts'
import { readCertificate } from './certificates.ts'
import { convertForMachine, convertSettings } from './convert-machine.ts'
import type { Change, Conversion } from './rules/conversion.ts'
import type { Machine } from './rules/machines.ts'
import { nameIn, type OldBroker } from './rules/setting-edits.ts'
import { SourceDirectory } from './rules/source-directory.ts'
import { hostOfNode, isPortable, subjectOf } from './rules/subjects.ts'

interface ConversionRequest {
  readonly source: string
  readonly output: string
  readonly machines: readonly Machine[]
  /** The directory with `HOST.pem` and `HOST-key.pem` for each machine. */
  readonly certificates?: string | undefined
}

export interface ConversionReport {
  readonly changes: readonly Change[]
  /** The steps that the operator has to take by hand. */
  readonly remaining: readonly string[]
  /** One for each machine. */
  readonly directories: readonly string[]
  /** The place of a directory's content on its machine. */
  readonly destination: string
}

const RABBITMQ_FILE =
  /^(?:rabbitmq\.conf(?:ig)?|rabbitmq-env\.conf|advanced\.config|enabled_plugins|conf\.d\/.*\.conf)$/
/** Any file may hold a password or a key. */
const FILE_MODE = 0o600
const DIRECTORY_MODE = 0o700

/** Fails with the problems, one sentence each. */
export function convertDirectory(
  request: ConversionRequest,
  environment: Environment = {},
): Result<ConversionReport, readonly string[]> {
  const root = environment['WARREN_INSTALLATION'] || '/'
  const destination = installationIn(root).configDirectory
  try {
    const conversions = convertAll(request, root)
    const problems = new Set(conversions.flatMap((conversion) => conversion.problems))
    const inCopy = (problem: string): string => problem.replaceAll(`${destination}/`, () => join(request.source, '/'))
    if (problems.size > 0) return fail([...problems].map((problem) => redact(inCopy(problem))))

    const changes = new Map(conversions.flatMap(({ changes }) => changes).map((change) => [change.text, change]))
    const remaining = new Set(conversions.flatMap((conversion) => conversion.remaining))
    const directories = writeAll(request.output, conversions)
    return ok({ changes: [...changes.values()], remaining: [...remaining], directories, destination })
  } catch (error) {
    return fail([errorMessage(error)])
  }
}

function convertAll({ source: path, output, machines, certificates }: ConversionRequest, root: string): Conversion[] {
  const source = new SourceDirectory(path)
  if (!source.names.some((name) => RABBITMQ_FILE.test(name)))
    throw new Error(
      `${path} has none of RabbitMQ's files, such as rabbitmq.conf or enabled_plugins. Name a copy of /etc/rabbitmq`,
    )
  if (nameIn(resolve(path), resolve(output)) !== undefined) throw new Error(`--output must be outside ${path}`)

  const installation = installationIn(root)
  const old = oldBrokerOf({ source, installation })
  const lacking = machines.find(({ addresses }) => Math.max(addresses.length, 1) < old.oldAddresses.length)
  if (lacking !== undefined) {
    const example = `${lacking.host}=${old.oldAddresses.map(() => 'ADDRESS').join('+')}`
    throw new Error(
      `RabbitMQ listens on several addresses: ${old.oldAddresses.join(', ')}. In --nodes, give those of each machine in the same order: ${example}`,
    )
  }
  return machines.map((machine) => {
    const certificate = certificates === undefined ? undefined : readCertificate(certificates, machine)
    return convertForMachine({ ...old, source, installation, machine, certificate }, machines, root)
  })
}

/** A trial conversion visits all settings, so that an earlier file can use the names in a later one. */
function oldBrokerOf(given: { source: SourceDirectory; installation: Installation }): OldBroker {
  // `$(hostname)` in rabbitmq-env.conf is right on every machine, as localhost is.
  const machine = { host: 'localhost', addresses: [] }
  const unknown = { oldAddresses: [], oldHosts: new Set<string>(), oldPlugins: [] }
  const { seen, plugins } = convertSettings({ ...given, ...unknown, machine, certificate: undefined })
  const subjects = seen.flatMap(({ key, value }) => subjectOf(key, value) ?? [])
  const isFixed = (host: string): boolean => !isPortable(host) && !host.includes('$(')
  const hosts = subjects.map(({ kind, text }) => {
    if (kind === 'address' || kind === 'advertisedHost') return text
    return ['nodeName', 'peer', 'pauseNode', 'clusterName'].includes(kind) ? hostOfNode(text) : ''
  })
  const addresses = subjects.filter(({ kind }) => kind === 'address').map(({ text }) => text)
  return {
    oldAddresses: [...new Set(addresses.filter(isFixed))],
    oldHosts: new Set(hosts.filter(isFixed).map((host) => host.toLowerCase())),
    oldPlugins: plugins,
  }
}

/** Returns the directories. After an error, it removes those that it has created. */
function writeAll(output: string, conversions: readonly Conversion[]): readonly string[] {
  const directoryOf = ({ target: { machine } }: Conversion): string => join(output, machine.host)
  const existing = conversions.map(directoryOf).find((path) => lstatSync(path, { throwIfNoEntry: false }))
  if (existing !== undefined)
    throw new Error(`${existing} exists, and is not overwritten. Remove it, or choose another --output`)

  const created: string[] = []
  try {
    mkdirSync(output, { recursive: true, mode: DIRECTORY_MODE })
    for (const conversion of conversions) {
      const directory = directoryOf(conversion)
      mkdirSync(directory, { mode: DIRECTORY_MODE })
      created.push(directory)
      mkdirSync(join(directory, 'conf.d'), { mode: DIRECTORY_MODE })
      for (const [name, content] of conversion.files) {
        mkdirSync(dirname(join(directory, name)), { recursive: true, mode: DIRECTORY_MODE })
        writeFileSync(join(directory, name), content, { mode: FILE_MODE, flag: 'wx' })
      }
    }
    return created
  } catch (error) {
    for (const directory of created) rmSync(directory, { recursive: true })
    throw error
  }
}
