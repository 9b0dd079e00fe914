/** The configuration of a node, assembled from the values of all settings. */

import { resolve } from 'node:path'
import type { AuthMechanism } from '@warren/auth'
import type { PartitionHandling } from '@warren/cluster'
import type { NodeName } from '@warren/kernel'
import type { TlsFiles } from '@warren/rpc'
import type { StaticShovel } from '@warren/shovel'
import { comparedSettingsOf } from './cluster/compared-settings.ts'
import { failoverNotices } from './cluster/failover-settings.ts'
import { zoneOf } from './cluster/failure-domain-settings.ts'
import {
  type FORMATION_SETTINGS,
  type FormationConfig,
  formationOf,
  formationRefusalOf,
} from './cluster/formation-settings.ts'
import {
  effectiveTlsValues,
  encryptsInterNode,
  type INTER_NODE_TLS_SETTINGS,
  interNodeTlsOf,
} from './cluster/inter-node-tls.ts'
import { type PARTITION_SETTINGS, partitionHandlingOf } from './cluster/partition-settings.ts'
import { type LogConfig, logConfigOf } from './logging/log-outputs.ts'
import type { LOG_SETTINGS } from './logging/log-settings.ts'
import { type BackendLists, backendListsOf, uses, usesAnywhere } from './login/backend-settings.ts'
import { type HTTP_BACKEND_SETTINGS, type HttpBackendConfig, httpBackendOf } from './login/http-settings.ts'
import { type LDAP_SETTINGS, type LdapConfig, ldapOf } from './login/ldap-settings.ts'
import { type CertificateName, certificateNameOf, type LOGIN_SETTINGS, mechanismsOf } from './login/login-settings.ts'
import { type RestrictedUsers, restrictedUsersOf } from './login/loopback-users.ts'
import { type OAUTH2_SETTINGS, type Oauth2Config, oauth2Of } from './login/oauth2-settings.ts'
import {
  type SINGLE_SIGN_ON_SETTINGS,
  type SingleSignOnConfig,
  singleSignOnOf,
} from './login/single-sign-on-settings.ts'
import { type PLUGIN_LISTENER_SETTINGS, type PluginListener, pluginListenersOf } from './protocols/plugin-listeners.ts'
import {
  type CLIENT_PROTOCOL_SETTINGS,
  certificateClientIdOf,
  type ProtocolConfigs,
  protocolsOf,
} from './protocols/protocol-settings.ts'
import { type SocketOptions, socketOptionsOf } from './protocols/socket-settings.ts'
import { settingsTable } from './schema.ts'
import type { IgnoredSettings } from './service/formats/ignored-settings.ts'
import type { SettingValues } from './setting-source.ts'
import { type HTTP_ANSWER_SETTINGS, type HttpAnswers, httpAnswersOf } from './settings/http-answer-settings.ts'
import { type LINK_TLS_SETTINGS, linkTlsOf } from './settings/link-settings.ts'
import { metricsHostOf, metricsListenersOf } from './settings/metrics-host.ts'
import { checkPasswordRules } from './settings/password-settings.ts'
import { type RESOURCE_SETTINGS, type ResourceLimits, resourceLimitsOf } from './settings/resource-settings.ts'
import { type TRACING_SETTINGS, type TracingConfig, tracingOf } from './settings/tracing-settings.ts'
import { type VhostDefaults, vhostDefaultsOf } from './settings/vhost-default-settings.ts'
import type { TlsDependencies } from './tls/tls-options.ts'
import { type TLS_PORT_SETTINGS, type TlsPorts, tlsPortsOf } from './tls/tls-ports.ts'
import type { Address } from './values/address.ts'
import type { Findings } from './values/setting.ts'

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
  | keyof typeof FORMATION_SETTINGS
  | keyof typeof INTER_NODE_TLS_SETTINGS
  | keyof typeof RESOURCE_SETTINGS
  | keyof typeof TRACING_SETTINGS
  | Exclude<keyof typeof HTTP_ANSWER_SETTINGS, 'httpLogDirectory'>
  | Exclude<keyof typeof TLS_PORT_SETTINGS, 'tlsHandshakeMs' | 'isHttpsOnly'>
  | keyof typeof PLUGIN_LISTENER_SETTINGS
  | keyof typeof CLIENT_PROTOCOL_SETTINGS
  | keyof typeof LINK_TLS_SETTINGS
  | keyof typeof LOGIN_SETTINGS
  | keyof BackendLists
  | 'cachedBackend'
  | keyof typeof HTTP_BACKEND_SETTINGS
  | keyof typeof OAUTH2_SETTINGS
  | keyof typeof SINGLE_SIGN_ON_SETTINGS
  | keyof typeof LDAP_SETTINGS
  | 'unauthenticatedMax'
  | 'unauthenticatedPerAddressMax'
  | Exclude<keyof typeof LOG_SETTINGS, 'logFormat' | 'auditDirectory'>
  | Exclude<keyof typeof PARTITION_SETTINGS, 'salvage'>

export interface Config
  extends Omit<SettingValues, Derived>,
    BackendLists,
    ResourceLimits,
    RestrictedUsers,
    TlsPorts,
    LogConfig,
    PluginState,
    ServiceState {
  readonly nodeName: NodeName
  /** Set only for an additional node of a node group. */
  readonly firstNode?: NodeName
  /** Absolute, like every path in the configuration. */
  readonly dataDirectory: string
  /** The directories of a container in which RabbitMQ may have left data. */
  readonly rabbitmqDirectories: readonly string[]
  /** The data directory to use instead if another node is running in the same volume. */
  readonly sharedVolumeDirectory: string | undefined
  readonly configFiles: readonly string[]
  readonly cookieFile: string
  /** The operator named the file. */
  readonly isCookieFileNamed: boolean
  readonly amqpListeners: readonly Address[]
  /** The Unix domain sockets for AMQP clients. */
  readonly amqpSocketPaths: readonly string[]
  /** 0 picks a free port. */
  readonly clusterPort: number
  readonly httpBackend: HttpBackendConfig
  readonly oauth2: Oauth2Config
  /** Undefined: the console asks for a user name and password. */
  readonly singleSignOn: SingleSignOnConfig | undefined
  readonly ldap: LdapConfig
  /** Limits on unauthenticated connections. */
  readonly preLoginLimits: { readonly inAll: number; readonly perAddress: number }
  readonly authMechanisms: readonly AuthMechanism[]
  readonly certificateName: CertificateName
  /** The part of a client certificate that an MQTT client identifier must equal. */
  readonly certificateClientId: CertificateName | undefined
  /** The listeners of the protocol plugins, including those that are not enabled. */
  readonly pluginListeners: readonly PluginListener[]
  readonly protocols: ProtocolConfigs
  readonly defaultUserTags: readonly string[]
  readonly defaultPermissions: { readonly configure: string; readonly write: string; readonly read: string }
  readonly formation: FormationConfig | undefined
  /** Applies without `formation`: the reason why a blank node must not form a cluster of its own. */
  readonly formationRefusal: string | undefined
  readonly targetClusterSize: number
  /** The setting `cluster.encryption`. */
  readonly encryptsInterNode: boolean
  /** Undefined: no inter-node certificates. */
  readonly interNodeTls: TlsFiles | undefined
  /** By key, the values that nodes compare. */
  readonly comparedSettings: Readonly<Record<string, string>>
  readonly httpAnswers: HttpAnswers
  readonly partitionHandling: PartitionHandling
  /** The text of `motd_file`. */
  readonly motd: string | undefined
  readonly amqpSocket: SocketOptions
  /** Undefined: no collector is configured. */
  readonly tracing: TracingConfig | undefined
  /** Settings that were ignored or adjusted, one sentence each, for the log. */
  readonly warnings: readonly string[]
  /** The defaults that changed in this release and affect this configuration, for `--check`. They are not warnings. */
  readonly notices: readonly string[]
  readonly vhostDefaults: VhostDefaults
  /** The enabled plugins include `rabbitmq_event_exchange`. */
  readonly hasEventExchange: boolean
  readonly linkTls: ReturnType<typeof linkTlsOf>
  readonly staticShovels: readonly StaticShovel[]
}

interface PluginState {
  /** The plugins that are enabled by name. */
  readonly plugins: readonly string[]
  /** The file in which the node stores changes of `plugins`. Undefined if a variable overrides the file. */
  readonly pluginsFile: string | undefined
  /** By plugin: an unsupported setting that prevents enabling it. */
  readonly pluginRefusals: ReadonlyMap<string, string>
}

/** The parts in which the systemd service differs from a node that was started by hand. */
interface ServiceState {
  /** The operator has fixed the name, so a standalone node with another name in its data does not take it. */
  readonly isNodeNamed: boolean
  /** Every user of the machine may connect to a Unix domain socket in this directory. */
  readonly openSocketDirectory: string | undefined
  readonly ignoredSettings: IgnoredSettings | undefined
}

/** The inputs of a configuration that are not values of settings. */
interface Dependencies extends PluginState {
  readonly serviceState: ServiceState
  /** The host part of node names on this machine. */
  readonly ownHost: string
  /** Undefined if the user has no home directory. */
  readonly homeDirectory: string | undefined
  readonly workingDirectory: string
  /** The memory of the machine or container. */
  readonly memoryBytes: number
  readonly volume: Pick<Config, 'rabbitmqDirectories' | 'sharedVolumeDirectory'>
  /** The node runs in Warren's container image. */
  readonly isImage: boolean
  readonly bitnamiRefusal: string | undefined
  readonly configFiles: readonly string[]
  readonly staticShovels: readonly StaticShovel[]
  /** The given keys that match no setting, or whose values are ignored. */
  readonly ignoredKeys: readonly string[]
  readonly readText: NonNullable<TlsDependencies['readText']>
  /** The default of `log.dir`. Undefined outside the image and the service. */
  readonly defaultLogDirectory: string | undefined
  /** The AMQP TLS port that environment variables ask for. It replaces the default plain listener. */
  readonly tlsPort: number | undefined
  /** The HTTPS port that environment variables ask for. */
  readonly httpsPort: number | undefined
}

const AMQP_PORT = 5672
/** RabbitMQ, Networking: the inter-node port is the AMQP port + 20000. */
const CLUSTER_PORT_OFFSET = 20_000
const PORT_MAX = 65_535
/** The size of `sun_path`, without the final zero. A longer path would be truncated. */
const SOCKET_PATH_BYTES_MAX = process.platform === 'linux' ? 107 : 103

/** Adds conflicts between settings to `findings`. */
export function assembleConfig(values: SettingValues, dependencies: Dependencies, findings: Findings): Config {
  const { workingDirectory, ownHost, configFiles, ignoredKeys, readText, defaultLogDirectory } = dependencies
  const { problems, warnings } = findings
  const nodeName = nodeNameOf(values, ownHost)
  const amqpListeners = listeners(values, dependencies)
  const absolute = (path: string): string => resolve(workingDirectory, path)
  const dataDirectory = absolute(dataDirectoryOf(values, ownHost))
  const { defaultConfigure: configure, defaultWrite: write, defaultRead: read } = values
  const ports = portsOf(values, dependencies, { absolute, readText, problems, warnings })
  const backends = backendConfigsOf(values, { absolute, problems, warnings })
  checkPasswordRules(values, problems)
  const authMechanisms = mechanismsOf(values, findings)
  checkExternal(authMechanisms, ports.clientTls?.asksCertificate === true, warnings)
  return Object.freeze({
    ...values,
    ...resourceLimitsOf(values, dependencies.memoryBytes, values.nodesPerMachine),
    nodeName,
    ...dependencies.serviceState,
    dataDirectory,
    ...dependencies.volume,
    configFiles: Object.freeze(configFiles.map(absolute)),
    isCookieFileNamed: values.cookieFile !== undefined,
    cookieFile: absolute(
      values.cookieFile ?? defaultCookieFile(values, dependencies, problems) ?? `${dataDirectory}.cookie`,
    ),
    amqpListeners: Object.freeze(amqpListeners),
    amqpSocketPaths: Object.freeze(socketPaths(values, absolute, problems)),
    clusterPort: values.clusterPort ?? clusterPortBeside(amqpListeners, problems),
    preLoginLimits: Object.freeze({
      inAll: values.unauthenticatedMax,
      perAddress: values.unauthenticatedPerAddressMax,
    }),
    ...backends,
    authMechanisms,
    certificateName: certificateNameOf(values),
    ...optionalPathsOf(values, absolute),
    defaultUserTags: Object.freeze(namesOf(values.defaultUserTags) ?? ['administrator']),
    defaultPermissions: Object.freeze({ configure, write, read }),
    targetClusterSize: values.targetSizeHint ?? 1,
    formation: formationOf(values, nodeName, findings),
    formationRefusal: formationRefusalOf(values, nodeName) ?? dependencies.bitnamiRefusal,
    comparedSettings: comparedSettingsOf(settingsTable(ownHost), { ...values, ...effectiveTlsValues(values) }),
    interNodeTls: interNodeTlsOf(values, absolute, problems),
    ...ports,
    httpAnswers: Object.freeze(httpAnswersOf(values)),
    partitionHandling: partitionHandlingOf(values, problems),
    ...logConfigOf(values, { ...findings, absolute, nodeName, ignoredKeys, dataDirectory, defaultLogDirectory }),
    motd: readText('motd_file', values.motdFile)?.trim(),
    zone: zoneOf(values, warnings),
    tracing: tracingOf(values, { absolute, problems, warnings }),
    vhostDefaults: vhostDefaultsOf(values, findings),
    hasEventExchange: dependencies.plugins.includes('rabbitmq_event_exchange'),
    linkTls: linkTlsOf(values, ignoredKeys, { absolute, problems, warnings }),
    staticShovels: dependencies.staticShovels,
    warnings,
  })
}

function backendConfigsOf(
  values: SettingValues,
  context: Findings & { readonly absolute: (path: string) => string },
): Pick<Config, keyof BackendLists | 'httpBackend' | 'ldap' | 'oauth2' | 'singleSignOn'> {
  const lists = backendListsOf(values, context.problems)
  const oauth2 = oauth2Of(values, { ...context, isUsed: usesAnywhere(lists, 'oauth2') })
  return {
    ...lists,
    httpBackend: httpBackendOf(values, context),
    ldap: ldapOf(values, { ...context, isUsed: usesAnywhere(lists, 'ldap') }),
    oauth2,
    singleSignOn: singleSignOnOf(values, { ...context, oauth2, takesTokens: uses(lists.apiBackends, 'oauth2') }),
  }
}

function checkExternal(authMechanisms: readonly string[], asksCertificate: boolean, warnings: string[]): void {
  if (authMechanisms.includes('EXTERNAL') && !asksCertificate) {
    warnings.push(
      'auth_mechanisms: EXTERNAL cannot authenticate any client without listeners.ssl and ssl_options.verify = verify_peer',
    )
  }
}

function optionalPathsOf(values: SettingValues, absolute: (path: string) => string) {
  const ifGiven = (path: string | undefined): string | undefined => (path === undefined ? undefined : absolute(path))
  return {
    pidFile: ifGiven(values.pidFile),
    auditDirectory: ifGiven(values.auditDirectory),
    definitionsFile: ifGiven(values.definitionsFile),
    httpLogDirectory: ifGiven(values.accessLogDirectory ?? values.httpLogDirectory),
  }
}

export function nodeNameOf({ nodeName }: SettingValues, ownHost: string): NodeName {
  return nodeName ?? (`rabbit@${ownHost}` as NodeName)
}

/** Relative to the working directory. */
export function dataDirectoryOf(values: SettingValues, ownHost: string): string {
  return values.dataDirectory ?? `.warren/${nodeNameOf(values, ownHost)}`
}

/** The ports, who can reach them and how, and the settings of the protocol plugins. */
function portsOf(values: SettingValues, dependencies: Dependencies, given: TlsDependencies) {
  const notices = [...failoverNotices(values)]
  const tls = { ...given, notices }
  const { plugins, pluginsFile, pluginRefusals, tlsPort, httpsPort } = dependencies
  const pluginListeners = pluginListenersOf(values, tls)
  const hasPluginListener = pluginListeners.some(({ usesClientTls }) => usesClientTls)
  const tlsPorts = tlsPortsOf(values, {
    ...tls,
    hasPluginListener,
    fromVariables: { clients: tlsPort, http: httpsPort },
  })
  const hasHttp = values.httpPort !== 'none' || tlsPorts.https !== undefined || (values.httpListeners?.size ?? 0) > 0
  return {
    ...tlsPorts,
    plugins,
    pluginsFile,
    pluginRefusals,
    pluginListeners,
    amqpSocket: socketOptionsOf('amqp', values),
    protocols: protocolsOf(values),
    certificateClientId: certificateClientIdOf(values),
    metricsHost: metricsHostOf(values, dependencies, notices),
    metricsListeners: metricsListenersOf(values, dependencies),
    encryptsInterNode: encryptsInterNode(values, notices),
    ...restrictedUsersOf(values.loopbackUsers, hasHttp, notices),
    notices,
  }
}

/** In the home directory, as in RabbitMQ. A missing home directory is a problem unless the cookie itself was given. */
function defaultCookieFile(
  { cookie }: SettingValues,
  { homeDirectory }: Dependencies,
  problems: string[],
): string | undefined {
  if (homeDirectory !== undefined) return `${homeDirectory}/.erlang.cookie`
  if (cookie === undefined) {
    problems.push('no home directory for the cookie file (HOME is not set); name the file with --cookie-file')
  }
  return undefined
}

/** The AMQP listeners without TLS. */
function listeners(values: SettingValues, { tlsPort }: Dependencies): Address[] {
  const { amqpPort, amqpHost, tcpListeners } = values
  const named = tcpListeners === undefined ? undefined : [...tcpListeners.values()].filter((one) => 'port' in one)
  const preset = tlsPort === undefined ? [{ host: undefined, port: AMQP_PORT }] : []
  const opened = amqpPort === undefined ? (named ?? preset) : [{ host: undefined, port: amqpPort }]
  return opened.map(({ host, port }) => Object.freeze({ host: amqpHost ?? host, port }))
}

function socketPaths(
  { tcpListeners }: SettingValues,
  absolute: (path: string) => string,
  problems: string[],
): string[] {
  const paths = new Set<string>()
  for (const [name, listener] of tcpListeners ?? []) {
    if (!('path' in listener)) continue
    const path = absolute(listener.path)
    if (Buffer.byteLength(path) > SOCKET_PATH_BYTES_MAX)
      problems.push(
        `listeners.tcp.${name}: the socket path ${path} exceeds the limit of ${SOCKET_PATH_BYTES_MAX} bytes`,
      )
    paths.add(path)
  }
  return [...paths]
}

function clusterPortBeside(amqpListeners: readonly Address[], problems: string[]): number {
  const amqpPort = amqpListeners[0]?.port ?? AMQP_PORT
  if (amqpPort === 0) return 0
  const port = amqpPort + CLUSTER_PORT_OFFSET
  if (port > PORT_MAX)
    problems.push(
      `the inter-node port would be ${amqpPort} + ${CLUSTER_PORT_OFFSET}, which is not a valid port; choose one with --cluster-port`,
    )
  return port
}

/** The members that are set to true, or undefined if none was given. */
function namesOf(members: ReadonlyMap<string, boolean> | undefined): string[] | undefined {
  return members === undefined ? undefined : [...members].filter(([, isIn]) => isIn).map(([name]) => name)
}

/** The time within which a login reaches every backend and LDAP server: half of the shortest time that a client has. */
export function loginFailoverMs({ handshakeTimeoutMs, protocols: { mqtt, stomp } }: Config): number {
  return Math.min(handshakeTimeoutMs, mqtt.loginTimeoutMs, stomp.loginTimeoutMs) / 2
}
