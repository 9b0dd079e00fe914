/**
 * The variables of RabbitMQ, of its `rabbitmq-env.conf` and of its Docker image. Those that a setting stands for are in the table of
 * settings; here is what has another form, and what is known and has no effect.
 */
import { resolve } from 'node:path'
import { parseEnv } from 'node:util'
import type { FileSystem } from '../file/config-files.ts'
import { PORT } from '../setting-type.ts'

type Environment = Readonly<Record<string, string | undefined>>

interface Sources extends FileSystem {
  readonly environment: Environment
  readonly workingDirectory: string
}

export interface RabbitmqVariables {
  /** With what files and RabbitMQ's forms stand for. */
  readonly environment: Environment
  /** Of the port with TLS that they ask for. */
  readonly tlsPort: number | undefined
  /** The same for the HTTP API. */
  readonly httpsPort: number | undefined
  /** Names of nodes have the whole name of the machine. */
  readonly usesLongNames: boolean
  readonly problems: readonly string[]
  readonly warnings: readonly string[]
}

const PREFIX = 'RABBITMQ_'
/** Docker's secrets: the value is in the file that `..._FILE` names. */
const SECRETS = ['RABBITMQ_DEFAULT_USER', 'RABBITMQ_DEFAULT_PASS']
/** Obeyed; those that `rabbitmq-env.conf` may have without the prefix. */
const OBEYED = `CONFIG_FILE CONFIG_FILES ADVANCED_CONFIG_FILE NODENAME USE_LONGNAME NODE_PORT NODE_IP_ADDRESS DIST_PORT
DEFAULT_USER DEFAULT_PASS DEFAULT_VHOST DEFAULT_USER_FILE DEFAULT_PASS_FILE ENABLED_PLUGINS_FILE ERLANG_COOKIE COOKIE_FILE LOG MANAGEMENT_SSL_CACERTFILE
MANAGEMENT_SSL_CERTFILE MANAGEMENT_SSL_DEPTH MANAGEMENT_SSL_FAIL_IF_NO_PEER_CERT MANAGEMENT_SSL_KEYFILE MANAGEMENT_SSL_VERIFY SSL_CACERTFILE
SSL_CERTFILE SSL_DEPTH SSL_FAIL_IF_NO_PEER_CERT SSL_KEYFILE SSL_VERIFY PID_FILE KEEP_PID_FILE_ON_EXIT`
const WITHOUT_EFFECT = `ALLOW_INPUT BASE CTL_DIST_PORT_MAX CTL_DIST_PORT_MIN CTL_ERL_ARGS DBG DEFAULT_ALLOC_ARGS
DISTRIBUTION_BUFFER_SIZE ENABLED_PLUGINS FEATURE_FLAGS FEATURE_FLAGS_FILE HIPE_COMPILE IGNORE_SIGINT
IO_THREAD_POOL_SIZE LOG_BASE LOG_FF_REGISTRY MAX_NUMBER_OF_ATOMS
MAX_NUMBER_OF_PROCESSES MAX_OPEN_FILES MNESIA_BASE MNESIA_DIR MOTD_FILE PLUGINS_DIR PLUGINS_EXPAND_DIR PRODUCT_NAME
PRODUCT_VERSION QUORUM_DIR SCHEDULER_BIND_TYPE SCHEDULER_BUSY_WAIT_THRESHOLD SERVER_ADDITIONAL_ERL_ARGS SERVER_CODE_PATH
SERVER_ERL_ARGS SERVER_START_ARGS STREAM_DIR VM_MEMORY_HIGH_WATERMARK`
/** For these Docker's older images open a port with TLS and none without, and RABBITMQ_NODE_PORT is its number. */
const TLS = ['RABBITMQ_SSL_CERTFILE', 'RABBITMQ_SSL_CERT_FILE']
const TLS_PORT = 5671
const HTTPS_PORT = 15_671
/** The image shows the certificate of the one port on the other, too, unless it is given another. */
const SHARED_FILES = ['CERTFILE', 'KEYFILE', 'CACERTFILE']
/** With an authority the image asks clients for certificates, unless it is told otherwise. */
const ASKING = { RABBITMQ_SSL_VERIFY: 'verify_peer', RABBITMQ_SSL_FAIL_IF_NO_PEER_CERT: 'true' }

/** `file`: `rabbitmq-env.conf`, which need not be there. */
export function rabbitmqVariables(sources: Sources, file: string | undefined): RabbitmqVariables {
  const problems: string[] = []
  const warnings: string[] = []
  const environment = withImageTls(
    withSecrets(withConfEnvFile(sources, file, { problems, warnings }), sources, problems),
  )
  const isSet = (name: string): boolean => (environment[name] ?? '') !== ''
  const log = environment['RABBITMQ_LOG']?.split(',') ?? []
  const idle = names(WITHOUT_EFFECT).filter(isSet)
  if (log.length > 1) idle.push('RABBITMQ_LOG (but for its level)')
  if ((environment['RABBITMQ_LOGS'] ?? '-') !== '-') idle.push('RABBITMQ_LOGS')
  const isTls = TLS.some(isSet)
  const port = PORT.parse(environment['RABBITMQ_NODE_PORT'] ?? '')
  return {
    environment: {
      ...environment,
      RABBITMQ_LOG: log.find((part) => !/[=+-]/.test(part)),
      RABBITMQ_NODE_PORT: isTls ? undefined : environment['RABBITMQ_NODE_PORT'],
    },
    tlsPort: isTls ? (port.ok ? port.value : TLS_PORT) : undefined,
    httpsPort: isSet('RABBITMQ_MANAGEMENT_SSL_CERTFILE') ? HTTPS_PORT : undefined,
    usesLongNames: /^(?:1|yes|true)$/i.test((environment['RABBITMQ_USE_LONGNAME'] ?? '').trim()),
    problems,
    warnings:
      idle.length === 0
        ? warnings
        : [...warnings, `variables of RabbitMQ without effect on Warren: ${idle.join(', ')}`],
  }
}

/** What the environment itself has counts more. */
function withConfEnvFile(
  { environment, readFile, workingDirectory }: Sources,
  file: string | undefined,
  { problems, warnings }: { readonly problems: string[]; readonly warnings: string[] },
): Environment {
  const content = file === undefined ? undefined : readFile(resolve(workingDirectory, file))
  if (content?.ok !== true) return environment
  const all: Record<string, string | undefined> = { ...environment }
  for (const [name, value] of Object.entries(parseEnv(content.value))) {
    const prefixed = name.startsWith(PREFIX) ? name : `${PREFIX}${name}`
    const isObeyed = names(OBEYED).includes(prefixed)
    if ((all[prefixed] ?? '') !== '' || !(isObeyed || names(WITHOUT_EFFECT).includes(prefixed))) continue
    if (isObeyed && /[$`]/.test(value ?? '')) {
      // Earlier releases ignored this variable, so a node that started with such a line has to keep starting.
      if (prefixed === 'RABBITMQ_PID_FILE') {
        warnings.push(`${file}: ${name} is ignored because it needs a shell; set ${prefixed} in the environment`)
        continue
      }
      problems.push(`${file}: ${name} needs a shell; give the node the variable ${prefixed} itself`)
    } else all[prefixed] = value
  }
  return all
}

/** What Docker's older images make of variables for TLS that are not set. */
function withImageTls(environment: Environment): Environment {
  const all: Record<string, string | undefined> = { ...environment }
  const preset = (name: string, value: string | undefined): void => {
    if ((all[name] ?? '') === '') all[name] = value
  }
  for (const file of SHARED_FILES) preset(`RABBITMQ_MANAGEMENT_SSL_${file}`, all[`RABBITMQ_SSL_${file}`])
  if ((all['RABBITMQ_SSL_CACERTFILE'] ?? '') === '') return all
  for (const [name, value] of Object.entries(ASKING)) preset(name, value)
  return all
}

function withSecrets(
  environment: Environment,
  { readFile, workingDirectory }: Sources,
  problems: string[],
): Environment {
  const read: Record<string, string> = {}
  for (const name of SECRETS) {
    const file = environment[`${name}_FILE`] ?? ''
    if (file === '') continue
    const content = readFile(resolve(workingDirectory, file))
    if ((environment[name] ?? '') !== '') problems.push(`${name} and ${name}_FILE are both set; right is one of them`)
    else if (content.ok) read[name] = content.value.replace(/[\r\n]+$/, '')
    else problems.push(`${name}_FILE=${file}: cannot be read: ${content.error}`)
  }
  return { ...environment, ...read }
}

function names(list: string): readonly string[] {
  return list.split(/\s+/).map((name) => PREFIX + name)
}
