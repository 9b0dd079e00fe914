/**
 * The environment variables of RabbitMQ, its `rabbitmq-env.conf` and its Docker image. A variable that simply stands
 * for a setting is listed with that setting; this file handles the others.
 */
import { resolve } from 'node:path'
import { type ConfigEntry, type FileSources, readOptionalFile } from '../file/config-files.ts'
import type { Findings } from '../values/setting.ts'
import { PORT } from '../values/setting-type.ts'
import { readShellVariables } from './shell-variables.ts'

type Environment = FileSources['environment']
type Sources = FileSources & { readonly hostName: string }

interface RabbitmqVariables {
  /** The process environment plus the variables from files, in the form that the settings expect. */
  readonly environment: Environment
  /** The variables that `rabbitmq-env.conf` has set, with their prefixed names as keys. */
  readonly fromFile: readonly ConfigEntry[]
  /** Variables whose key depends on their value. */
  readonly entries: readonly ConfigEntry[]
  /** The TLS port for AMQP that the variables ask for. */
  readonly tlsPort: number | undefined
  /** The TLS port for the HTTP API that the variables ask for. */
  readonly httpsPort: number | undefined
  /** Node names contain the fully qualified host name. */
  readonly usesLongNames: boolean
}

const PREFIX = 'RABBITMQ_'
/** Docker secrets: the value is in the file that `..._FILE` names. */
const SECRETS = ['RABBITMQ_DEFAULT_USER', 'RABBITMQ_DEFAULT_PASS']
/** `rabbitmq-env.conf` may leave out the prefix of these names. */
const SUPPORTED = names(`CONFIG_FILE CONFIG_FILES ADVANCED_CONFIG_FILE NODENAME USE_LONGNAME NODE_PORT NODE_IP_ADDRESS
DIST_PORT DEFAULT_USER DEFAULT_PASS DEFAULT_VHOST DEFAULT_USER_FILE DEFAULT_PASS_FILE ENABLED_PLUGINS_FILE ERLANG_COOKIE
COOKIE_FILE LOG MANAGEMENT_SSL_CACERTFILE MANAGEMENT_SSL_CERTFILE MANAGEMENT_SSL_DEPTH
MANAGEMENT_SSL_FAIL_IF_NO_PEER_CERT MANAGEMENT_SSL_KEYFILE MANAGEMENT_SSL_VERIFY SSL_CACERTFILE SSL_CERTFILE SSL_DEPTH
SSL_FAIL_IF_NO_PEER_CERT SSL_KEYFILE SSL_VERIFY KEEP_PID_FILE_ON_EXIT SERVER_ADDITIONAL_ERL_ARGS
SERVER_ERL_ARGS SERVER_START_ARGS ENABLED_PLUGINS VM_MEMORY_HIGH_WATERMARK`)
/** Also supported. A node works without them, and earlier releases ignored them, so they never prevent the start. */
const LENIENT = names('PID_FILE LOGS LOG_BASE MOTD_FILE PRODUCT_NAME PRODUCT_VERSION')
const WITHOUT_EFFECT = names(`ALLOW_INPUT BASE CTL_DIST_PORT_MAX CTL_DIST_PORT_MIN CTL_ERL_ARGS DBG DEFAULT_ALLOC_ARGS
DISTRIBUTION_BUFFER_SIZE FEATURE_FLAGS FEATURE_FLAGS_FILE HIPE_COMPILE IGNORE_SIGINT
IO_THREAD_POOL_SIZE LOG_FF_REGISTRY MAX_NUMBER_OF_ATOMS MAX_NUMBER_OF_PROCESSES MAX_OPEN_FILES MNESIA_BASE
MNESIA_DIR PLUGINS_DIR PLUGINS_EXPAND_DIR QUORUM_DIR SCHEDULER_BIND_TYPE
SCHEDULER_BUSY_WAIT_THRESHOLD SERVER_CODE_PATH STREAM_DIR`)
/** These place the data directory only together with `WARREN_VOLUME`. */
const IN_VOLUME = names('MNESIA_BASE MNESIA_DIR')
/** With one of these, older Docker images open only a TLS port, whose number is RABBITMQ_NODE_PORT. */
const TLS = ['RABBITMQ_SSL_CERTFILE', 'RABBITMQ_SSL_CERT_FILE']
const TLS_PORT = 5671
const HTTPS_PORT = 15_671
/** The image uses the AMQP certificate for the HTTP API too, unless that has its own. */
const SHARED_FILES = ['CERTFILE', 'KEYFILE', 'CACERTFILE']

/** `file`: `rabbitmq-env.conf`, which need not exist. */
export function rabbitmqVariables(sources: Sources, file: string | undefined, findings: Findings): RabbitmqVariables {
  const withFile = withConfEnvFile(sources, file, findings)
  const environment = withImageTls(withSecrets(withFile, sources, findings.problems))
  const isSet = (name: string): boolean => (environment[name] ?? '') !== ''
  const log = environment['RABBITMQ_LOG']?.split(',') ?? []
  const ignored = WITHOUT_EFFECT.filter((name) => isSet(name) && !(isSet('WARREN_VOLUME') && IN_VOLUME.includes(name)))
  if (log.length > 1) ignored.push('RABBITMQ_LOG (except for its level)')
  const logsElsewhere = /^(?:syslog|exchange):/.test(environment['RABBITMQ_LOGS'] ?? '')
  if (logsElsewhere)
    findings.warnings.push(
      'RABBITMQ_LOGS is not applied: the log goes to the outputs that log.console, log.file and log.syslog specify',
    )
  if (ignored.length > 0) findings.warnings.push(`RabbitMQ variables without effect on Warren: ${ignored.join(', ')}`)
  const isTls = TLS.some(isSet)
  const port = PORT.parse(environment['RABBITMQ_NODE_PORT'] ?? '')
  return {
    environment: {
      ...environment,
      RABBITMQ_LOG: log.find((part) => !/[=+-]/.test(part)),
      RABBITMQ_LOGS: logsElsewhere ? undefined : environment['RABBITMQ_LOGS'],
      RABBITMQ_NODE_PORT: isTls ? undefined : environment['RABBITMQ_NODE_PORT'],
    },
    fromFile: Object.entries(withFile).flatMap(([key, value]) =>
      value && value !== sources.environment[key] && isSupportedVariable(key)
        ? [{ key, value, place: file ?? '' }]
        : [],
    ),
    entries: watermarkEntries(environment),
    tlsPort: isTls ? (port.ok ? port.value : TLS_PORT) : undefined,
    httpsPort: isSet('RABBITMQ_MANAGEMENT_SSL_CERTFILE') ? HTTPS_PORT : undefined,
    usesLongNames: /^(?:1|yes|true)$/i.test((environment['RABBITMQ_USE_LONGNAME'] ?? '').trim()),
  }
}

/** Older Docker images accept `0.49`, `56%`, `1073741824` and `1024MiB`. */
function watermarkEntries(environment: Environment): readonly ConfigEntry[] {
  const place = 'RABBITMQ_VM_MEMORY_HIGH_WATERMARK'
  const given = environment[place] ?? ''
  if (given === '') return []
  const value = given.endsWith('%') ? String(Number(given.slice(0, -1)) / 100) : given
  return [{ key: `vm_memory_high_watermark.${Number(value) <= 1 ? 'relative' : 'absolute'}`, value, place }]
}

/** The process environment overrides the file. */
function withConfEnvFile(sources: Sources, path: string | undefined, { problems, warnings }: Findings): Environment {
  const { environment } = sources
  const file = readOptionalFile(path, sources, problems)
  if (file === undefined) return environment
  // A shell sets HOSTNAME without exporting it. An empty NODE_IP_ADDRESS would mean all interfaces.
  const { values, unreadableLines } = readShellVariables(
    file.text,
    { HOSTNAME: sources.hostName, ...environment },
    sources.hostName,
  )
  for (const line of unreadableLines)
    problems.push(`${path} line ${line}: the line has an unclosed quote or reads another file, which needs a shell`)
  const all: Record<string, string | undefined> = { ...environment }
  for (const [name, value] of values) {
    const prefixed = withPrefix(name)
    const isSupported = isSupportedVariable(prefixed)
    const placesData = IN_VOLUME.includes(prefixed) && (environment['WARREN_VOLUME'] ?? '') !== ''
    if ((environment[prefixed] ?? '') !== '' || !(isSupported || WITHOUT_EFFECT.includes(prefixed))) continue
    if (value === '' && isSupported && !LENIENT.includes(prefixed) && hasReference(name, file.text))
      problems.push(`${path}: ${name} refers to an unset or empty variable`)
    else if (value !== undefined || !(isSupported || placesData)) all[prefixed] = value ?? name
    else {
      const list = LENIENT.includes(prefixed) ? warnings : problems
      list.push(`${path}: ${name} needs a shell. Write the value itself, or set ${prefixed} in the environment`)
    }
  }
  return all
}

export function withPrefix(name: string): string {
  return name.startsWith(PREFIX) ? name : `${PREFIX}${name}`
}

export function isSupportedVariable(prefixed: string): boolean {
  return SUPPORTED.includes(prefixed) || LENIENT.includes(prefixed)
}

/** True if the file computes the variable from another one. `name` consists of word characters. */
export function hasReference(name: string, text: string): boolean {
  return new RegExp(`^[^#\\n]*\\b${name}\\s*=[^#\\n]*\\$`, 'm').test(text)
}

/** Fills in the defaults that older Docker images have for the TLS variables. */
function withImageTls(environment: Environment): Environment {
  const all: Record<string, string | undefined> = { ...environment }
  const preset = (name: string, value: string | undefined): void => {
    if ((all[name] ?? '') === '') all[name] = value
  }
  for (const file of SHARED_FILES) preset(`RABBITMQ_MANAGEMENT_SSL_${file}`, all[`RABBITMQ_SSL_${file}`])
  if ((all['RABBITMQ_SSL_CACERTFILE'] ?? '') === '') return all
  // With a CA file, the image requires client certificates by default.
  preset('RABBITMQ_SSL_VERIFY', 'verify_peer')
  if (all['RABBITMQ_SSL_VERIFY'] === 'verify_peer') preset('RABBITMQ_SSL_FAIL_IF_NO_PEER_CERT', 'true')
  return all
}

function withSecrets(
  environment: Environment,
  { readFile, workingDirectory }: FileSources,
  problems: string[],
): Environment {
  const read: Record<string, string> = {}
  for (const name of SECRETS) {
    const file = environment[`${name}_FILE`] ?? ''
    if (file === '') continue
    const content = readFile(resolve(workingDirectory, file))
    const secret = content.ok ? content.value.replace(/[\r\n]{1,100}$/, '') : ''
    if ((environment[name] ?? '') !== '') problems.push(`${name} and ${name}_FILE are both set; set only one of them`)
    else if (!content.ok) problems.push(`${name}_FILE=${file}: cannot be read: ${content.error}`)
    else if (secret === '')
      problems.push(`${name}_FILE=${file}: the file is empty`) // It would mean guest.
    else read[name] = secret
  }
  return { ...environment, ...read }
}

function names(list: string): readonly string[] {
  return list.split(/\s+/).map((name) => PREFIX + name)
}
