/** The configuration of a node, put together from the values of all settings. */
import { resolve } from 'node:path'
import type { AuthMechanism } from '@warren/broker'
import type { PartitionHandling } from '@warren/cluster'
import type { NodeName } from '@warren/kernel'
import type { TlsFiles } from '@warren/rpc'
import { type FormationConfig, formationOf, type formationSettings } from './cluster/formation-settings.ts'
import { interNodeTlsOf, type interNodeTlsSettings } from './cluster/inter-node-tls.ts'
import { partitionHandlingOf, type partitionSettings } from './cluster/partition-settings.ts'
import { type BackendConfig, backendsOf, uses } from './login/backend-settings.ts'
import { type HttpBackendConfig, httpBackendOf, type httpBackendSettings } from './login/http-settings.ts'
import { type LdapConfig, ldapOf, type ldapSettings } from './login/ldap-settings.ts'
import { type CertificateName, certificateNameOf, type loginSettings, mechanismsOf } from './login/login-settings.ts'
import { type Oauth2Config, oauth2Of, type oauth2Settings } from './login/oauth2-settings.ts'
import { type SingleSignOnConfig, singleSignOnOf, type singleSignOnSettings } from './login/single-sign-on-settings.ts'
import type { SettingValues } from './setting-source.ts'
import { type HttpAnswers, type httpAnswerSettings, httpAnswersOf } from './settings/http-answer-settings.ts'
import type { logSettings } from './settings/log-settings.ts'
import { type ResourceLimits, resourceLimitsOf, type resourceSettings } from './settings/resource-settings.ts'
import { type TracingConfig, tracingOf, type tracingSettings } from './settings/tracing-settings.ts'
import { type TlsPorts, type tlsPortSettings, tlsPortsOf } from './tls/tls-ports.ts'
import type { Address } from './values/address.ts'

type Derived =
  | 'nodeName'
  | 'dataDirectory'
  | 'configFile'
  | 'cookieFile'
  | 'amqpPort'
  | 'amqpHost'
  | 'tcpListeners'
  | 'clusterPort'
  | 'loopbackUsers'
  | 'defaultUserTags'
  | 'defaultConfigure'
  | 'defaultWrite'
  | 'defaultRead'
  | keyof ReturnType<typeof formationSettings>
  | keyof ReturnType<typeof interNodeTlsSettings>
  | keyof ReturnType<typeof resourceSettings>
  | keyof ReturnType<typeof tracingSettings>
  | Exclude<keyof ReturnType<typeof httpAnswerSettings>, 'httpLogDirectory'>
  | Exclude<keyof ReturnType<typeof tlsPortSettings>, 'tlsHandshakeMs' | 'isHttpsOnly'>
  | keyof ReturnType<typeof loginSettings>
  | 'backends'
  | 'cachedBackend'
  | keyof ReturnType<typeof httpBackendSettings>
  | keyof ReturnType<typeof oauth2Settings>
  | keyof ReturnType<typeof singleSignOnSettings>
  | keyof ReturnType<typeof ldapSettings>
  | 'strangersMax'
  | 'strangersPerAddressMax'
  | Exclude<keyof ReturnType<typeof logSettings>, 'logLevel' | 'logFormat' | 'auditDirectory'>
  | Exclude<keyof ReturnType<typeof partitionSettings>, 'salvage'>

export interface Config extends Omit<SettingValues, Derived>, ResourceLimits, TlsPorts {
  readonly nodeName: NodeName
  /** By the operator, and not after the machine. */
  readonly isNodeNamed: boolean
  /** Absolute, as all paths here. */
  readonly dataDirectory: string
  readonly configFiles: readonly string[]
  readonly cookieFile: string
  /** By the operator. */
  readonly isCookieFileNamed: boolean
  readonly amqpListeners: readonly Address[]
  /** 0 takes any free port. */
  readonly clusterPort: number
  readonly loopbackUsers: readonly string[]
  /** Undefined: the users of the cluster alone. */
  readonly backends: readonly BackendConfig[] | undefined
  readonly httpBackend: HttpBackendConfig
  readonly oauth2: Oauth2Config
  /** Undefined: people sign in to the console with names and passwords. */
  readonly singleSignOn: SingleSignOnConfig | undefined
  readonly ldap: LdapConfig
  /** Of connections without a login. */
  readonly strangerLimits: { readonly inAll: number; readonly perAddress: number }
  readonly authMechanisms: readonly AuthMechanism[]
  readonly certificateName: CertificateName
  readonly defaultUserTags: readonly string[]
  readonly defaultPermissions: { readonly configure: string; readonly write: string; readonly read: string }
  readonly formation: FormationConfig | undefined
  /** Undefined: plain connections between nodes. */
  readonly interNodeTls: TlsFiles | undefined
  readonly httpAnswers: HttpAnswers
  readonly partitionHandling: PartitionHandling
  /** Of scopes of the log that have a level of their own. */
  readonly scopeLevels: Readonly<Record<string, SettingValues['logLevel']>>
  /** Undefined: there is no collector for spans. */
  readonly tracing: TracingConfig | undefined
  /** What was passed over, a sentence each, for the log. */
  readonly warnings: readonly string[]
}

/** What a configuration is completed from. */
export interface Surroundings {
  /** As names of nodes have it. */
  readonly ownHost: string
  /** Undefined: this user has none. */
  readonly homeDirectory: string | undefined
  readonly workingDirectory: string
  /** Of the machine or the container. */
  readonly memoryBytes: number
  readonly configFiles: readonly string[]
  /** Of RabbitMQ. */
  readonly keysWithoutEffect: readonly string[]
  /** A port with TLS for clients that variables ask for, and then for none without. */
  readonly tlsPort: number | undefined
  /** The same for the HTTP API. */
  readonly httpsPort: number | undefined
}

/** What there is to say about a configuration, a sentence each. */
export interface Findings {
  /** With one of these a node does not start. */
  readonly problems: string[]
  readonly warnings: string[]
}

const AMQP_PORT = 5672
/** RabbitMQ, Networking: the inter-node port is the AMQP port + 20000. */
const CLUSTER_PORT_OFFSET = 20_000
const PORT_MAX = 65_535
const GUEST = 'guest'

/** Adds to `findings` what does not go together, and what the operator should know. */
export function assembleConfig(values: SettingValues, surroundings: Surroundings, findings: Findings): Config {
  const { workingDirectory, ownHost, configFiles } = surroundings
  const { problems, warnings } = findings
  const nodeName = values.nodeName ?? (`rabbit@${ownHost}` as NodeName)
  const amqpListeners = listeners(values, surroundings)
  const absolute = (path: string): string => resolve(workingDirectory, path)
  const dataDirectory = absolute(values.dataDirectory ?? `.warren/${nodeName}`)
  const { defaultConfigure: configure, defaultWrite: write, defaultRead: read } = values
  const fromVariables = { clients: surroundings.tlsPort, http: surroundings.httpsPort }
  const tlsPorts = tlsPortsOf(values, { absolute, fromVariables, problems, warnings })
  const backends = backendsOf(values, problems)
  const oauth2 = oauth2Of(values, { absolute, isUsed: uses(backends, 'oauth2'), problems })
  const authMechanisms = mechanismsOf(values, findings)
  if (authMechanisms.includes('EXTERNAL') && tlsPorts.clientTls?.asksCertificate !== true) {
    warnings.push('auth_mechanisms: EXTERNAL lets nobody in without listeners.ssl and ssl_options.verify = verify_peer')
  }
  return Object.freeze({
    ...values,
    ...resourceLimitsOf(values, surroundings.memoryBytes),
    nodeName,
    isNodeNamed: values.nodeName !== undefined,
    dataDirectory,
    configFiles: Object.freeze(configFiles.map(absolute)),
    isCookieFileNamed: values.cookieFile !== undefined,
    cookieFile: absolute(
      values.cookieFile ?? defaultCookieFile(values, surroundings, problems) ?? `${dataDirectory}.cookie`,
    ),
    amqpListeners: Object.freeze(amqpListeners),
    clusterPort: values.clusterPort ?? clusterPortBeside(amqpListeners, problems),
    loopbackUsers: Object.freeze(namesOf(values.loopbackUsers) ?? [GUEST]),
    strangerLimits: Object.freeze({ inAll: values.strangersMax, perAddress: values.strangersPerAddressMax }),
    backends,
    httpBackend: httpBackendOf(values, absolute),
    ldap: ldapOf(values, { absolute, isUsed: uses(backends, 'ldap'), problems }),
    oauth2,
    singleSignOn: singleSignOnOf(values, { oauth2, takesTokens: uses(backends, 'oauth2'), warnings }),
    authMechanisms,
    certificateName: certificateNameOf(values),
    pidFile: values.pidFile === undefined ? undefined : absolute(values.pidFile),
    auditDirectory: values.auditDirectory === undefined ? undefined : absolute(values.auditDirectory),
    definitionsFile: values.definitionsFile === undefined ? undefined : absolute(values.definitionsFile),
    defaultUserTags: Object.freeze(namesOf(values.defaultUserTags) ?? ['administrator']),
    defaultPermissions: Object.freeze({ configure, write, read }),
    formation: formationOf(values, nodeName, findings),
    interNodeTls: interNodeTlsOf(values, absolute, problems),
    ...tlsPorts,
    httpAnswers: Object.freeze(httpAnswersOf(values)),
    httpLogDirectory: values.httpLogDirectory === undefined ? undefined : absolute(values.httpLogDirectory),
    partitionHandling: partitionHandlingOf(values, problems),
    scopeLevels: Object.freeze(scopeLevelsOf(values)),
    tracing: tracingOf(values, { absolute, warnings }),
    warnings: Object.freeze(warnings),
  })
}

/** In the home directory, as in RabbitMQ. Undefined when there is none; a cookie that was given needs none. */
function defaultCookieFile(
  { cookie }: SettingValues,
  { homeDirectory }: Surroundings,
  problems: string[],
): string | undefined {
  if (homeDirectory !== undefined) return `${homeDirectory}/.erlang.cookie`
  if (cookie === undefined) {
    problems.push('this user has no home directory (HOME is not set) for the cookie: name its file with --cookie-file')
  }
  return undefined
}

/** Those without TLS. */
function listeners(values: SettingValues, { tlsPort }: Surroundings): Address[] {
  const { amqpPort, amqpHost, tcpListeners } = values
  const named = tcpListeners === undefined ? undefined : [...tcpListeners.values()]
  const preset = tlsPort === undefined ? [{ host: undefined, port: AMQP_PORT }] : []
  const opened = amqpPort === undefined ? (named ?? preset) : [{ host: undefined, port: amqpPort }]
  return opened.map(({ host, port }) => Object.freeze({ host: amqpHost ?? host, port }))
}

function clusterPortBeside(amqpListeners: readonly Address[], problems: string[]): number {
  const amqpPort = amqpListeners[0]?.port ?? AMQP_PORT
  if (amqpPort === 0) return 0
  const port = amqpPort + CLUSTER_PORT_OFFSET
  if (port > PORT_MAX)
    problems.push(
      `the inter-node port would be ${amqpPort} + ${CLUSTER_PORT_OFFSET}, which is no port; choose one with --cluster-port`,
    )
  return port
}

/** Undefined when the file has none. */
function namesOf(members: ReadonlyMap<string, boolean> | undefined): string[] | undefined {
  return members === undefined ? undefined : [...members].filter(([, isIn]) => isIn).map(([name]) => name)
}

function scopeLevelsOf(values: SettingValues): Config['scopeLevels'] {
  const levels = {
    connection: values.logLevelOfConnections,
    channel: values.logLevelOfChannels,
    queue: values.logLevelOfQueues,
  }
  return Object.fromEntries(
    Object.entries(levels).flatMap(([scope, level]) => (level === undefined ? [] : [[scope, level]])),
  )
}
