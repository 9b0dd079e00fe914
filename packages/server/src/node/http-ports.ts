/** Opens the HTTP listeners. They outlive the application, and respond with 503 while it is stopped. */

import { type Address, type Config, type HttpsListeners, httpConnectionsOf } from '@warren/config'
import { errorMessage, type Log, type Scheduler } from '@warren/kernel'
import {
  HttpServer,
  type HttpsOptions,
  type RequestFact,
  type Restrictions,
  type SetupLink,
  StatisticsSampler,
} from '@warren/management'
import type { ListenerSnapshot, NodeControl } from '@warren/operations'
import {
  CertificateReloader,
  guardedOptions,
  guardTls,
  httpSocketsMax,
  NODE_CLOCK,
  openWhenFree,
  queueHandshakes,
  TrustedProxies,
} from '@warren/platform'
import { LineFiles } from '../auditing/line-files.ts'
import type { AdditionalNodes } from './group/group-ports.ts'

/** As in RabbitMQ, there is one file per hour, named by UTC. */
function accessLog({ httpLogDirectory: directory }: Config, log: Log): { readonly logAccess?: (line: string) => void } {
  if (directory === undefined) return {}
  const nameOf = (now: Date): string => `access.log.${now.toISOString().slice(0, 13).replace(/[-T]/g, '_')}`
  return { logAccess: new LineFiles({ directory, log, what: 'HTTP log', nameOf }).write }
}

const MANAGEMENT_PORT = 15_672
const METRICS_PORT = 15_692
export const API_PURPOSE = 'HTTP API'
export const METRICS_PURPOSE = 'Prometheus exporter API'

interface PortSpec {
  /** The description in listener lists and errors. */
  readonly purpose: string
  readonly protocol: string
  /** The flag or configuration key that sets the port. */
  readonly flag: string
  /** The configured port. If undefined, RabbitMQ's default port is used, provided that it is free. */
  readonly asked: number | 'none' | undefined
  readonly preset: number
  readonly host: string | undefined
  readonly certificates?: CertificateReloader
  readonly listen: (place: Place) => Promise<HttpServer>
}

type Endpoint = Pick<PortSpec, 'purpose' | 'protocol' | 'listen'>

interface HttpDependencies {
  readonly node: NodeControl
  readonly log: Log
  readonly listeners: ListenerSnapshot[]
  /** A secret that all nodes of the cluster share. */
  readonly secret: () => Uint8Array
  readonly audited: ((fact: RequestFact) => void) | undefined
  readonly setupLink: () => SetupLink | undefined
  readonly scrapeGroup?: AdditionalNodes['scrape'] | undefined
}

interface Place {
  readonly host: string | undefined
  readonly port: number
  readonly connectionsMax: number
  readonly tls?: HttpsOptions
}

/**
 * Appends the opened ports to `listeners`, and returns a function that closes them. Rejects with a text for the
 * operator if a configured port cannot be opened.
 */
export async function openHttpPorts(
  config: Config,
  { node, log, listeners, secret, audited, setupLink, scrapeGroup }: HttpDependencies,
): Promise<() => void> {
  const common = { node, log, scrapeGroup, proxies: new TrustedProxies(config), ...accessLog(config, log) }
  const provider =
    config.singleSignOn &&
    new (await import('@warren/auth-backends')).Oauth2Provider(config.singleSignOn, { clock: NODE_CLOCK, log })
  const answering = {
    ...config.httpAnswers,
    sampler: new StatisticsSampler(node, log),
    bodyBytesMax: config.httpBodyBytesMax,
    secret,
    audited,
    provider,
    setupLink,
    restrictions: restrictionsOf(config),
  }
  const api = {
    purpose: API_PURPOSE,
    protocol: 'http',
    listen: (place: Place) =>
      HttpServer.listenForApi({
        ...common,
        ...place,
        ...httpConnectionsOf(config, place.tls ? 'https' : 'http'),
        ...answering,
      }),
  }
  const metrics = {
    purpose: METRICS_PURPOSE,
    protocol: 'http/prometheus',
    listen: (place: Place) =>
      HttpServer.listenForMetrics({
        ...common,
        ...place,
        ...httpConnectionsOf(config, place.tls ? 'metricsTls' : 'metrics'),
        path: config.metricsPath,
        isPerObject: config.hasMetricsPerObject,
        requiresLogin: config.metricsRequireLogin,
      }),
  }
  const specs = portSpecsOf(config, api, metrics, log)
  const closings: (() => void)[] = []
  const connectionsMax = httpSocketsMax(specs.filter(({ asked }) => asked !== 'none').length)
  const handshakes = { handshakeMs: config.tlsHandshakeMs, scheduler: node.scheduler }
  for (const spec of specs) {
    const opened = await open(spec, log, { ...handshakes, connectionsMax })
    if (opened === undefined) continue
    closings.push(opened.close)
    listeners.push(opened.listener)
  }
  return () => {
    for (const close of closings) close()
  }
}

function portSpecsOf(config: Config, api: Endpoint, metrics: Endpoint, log: Log): readonly PortSpec[] {
  const { https, metricsTls } = config
  return [
    ...withAdditional('management', config.httpListeners, {
      ...api,
      flag: '--http-port',
      preset: MANAGEMENT_PORT,
      host: config.httpHost,
      asked: config.isHttpsOnly ? 'none' : plainPort(config.httpPort, https),
    }),
    ...secured(api, https, log),
    ...withAdditional('prometheus', config.metricsListeners, {
      ...metrics,
      purpose: `${metrics.purpose} over HTTP`,
      flag: '--metrics-port',
      preset: METRICS_PORT,
      host: config.metricsHost,
      asked: plainPort(config.metricsPort, metricsTls),
    }),
    ...secured(metrics, metricsTls, log),
  ]
}

/** As in RabbitMQ, configuring only a TLS port disables the plain one, so that passwords are not sent in clear. */
function plainPort(port: PortSpec['asked'], tls: HttpsListeners | undefined): PortSpec['asked'] {
  return tls === undefined ? port : (port ?? 'none')
}

/** An additional listener on the default port replaces the default listener, which would occupy that port. */
function withAdditional(
  prefix: string,
  additional: ReadonlyMap<string, Address> | undefined,
  main: PortSpec,
): readonly PortSpec[] {
  const others = [...(additional ?? [])].map(([name, { host, port }]) => ({
    ...main,
    flag: `${prefix}.listeners.tcp.${name}`,
    host,
    asked: port,
  }))
  const isReplaced = main.asked === undefined && others.some(({ asked }) => asked === main.preset)
  return isReplaced ? others : [main, ...others]
}

function restrictionsOf(config: Config): Restrictions {
  return {
    refusesPasswords: config.refusesHttpPasswords,
    refusesOperatorPolicyChanges: config.refusesOperatorPolicyChanges,
    refusesReplicaChanges: config.refusesReplicaChanges,
    hidesAllowHeader: config.hidesAllowHeader,
    requiresJsonExtension: config.requiresJsonExtension,
    apiReferenceRequiresLogin: config.apiReferenceRequiresLogin,
  }
}

/** The TLS variants of a listener. Throws with a text for the operator if their files are unusable. */
function secured(plain: Endpoint, listeners: HttpsListeners | undefined, log: Log): readonly PortSpec[] {
  if (listeners === undefined) return []
  const { purpose, protocol, listen } = plain
  const names = { purpose: `${purpose} over TLS (HTTPS)`, protocol: protocol.replace('http', 'https') }
  return listeners.addresses.map(({ host, port, setting }) => {
    const certificates = new CertificateReloader({ config: listeners.tls, purpose, log })
    return { ...names, listen, flag: setting, asked: port, preset: 0, host, certificates }
  })
}

interface Handshakes {
  readonly handshakeMs: number
  readonly scheduler: Scheduler
}

interface Opened {
  readonly listener: ListenerSnapshot
  readonly close: () => void
}

/** Undefined if the listener is disabled, or if its default port is in use. */
async function open(
  spec: PortSpec,
  log: Log,
  { connectionsMax, ...handshakes }: Handshakes & { readonly connectionsMax: number },
): Promise<Opened | undefined> {
  const { purpose, protocol, flag, asked, preset, host, certificates } = spec
  if (asked === 'none') return undefined
  const port = asked ?? preset
  const place = {
    host,
    port,
    connectionsMax,
    ...(certificates === undefined ? {} : { tls: httpsOptions(certificates, handshakes, log) }),
  }
  try {
    const server = await openWhenFree({ host, port, log }, () => spec.listen(place))
    const close = () => {
      server.close()
      certificates?.close()
    }
    const shown = { interface: host ?? '[::]', port: server.port, protocol, purpose }
    return { listener: certificates === undefined ? shown : withExpiry(shown, certificates), close }
  } catch (error) {
    const reason = errorMessage(error)
    if (asked === undefined) {
      log.warn(`${purpose} not started: its port is in use; choose another with ${flag}`, { port, reason })
      return undefined
    }
    const text = `the port ${port} of the ${purpose} cannot be opened: ${reason}; stop the process that uses it or choose another port with ${flag}`
    throw new Error(text, { cause: error })
  }
}

function httpsOptions(
  certificates: CertificateReloader,
  { handshakeMs, scheduler }: Handshakes,
  log: Log,
): HttpsOptions {
  return {
    options: guardedOptions(certificates, handshakeMs),
    guard: (server) => {
      guardTls(server, certificates, log)
      queueHandshakes(server, scheduler, handshakeMs, log)
    },
  }
}

/** The expiry is a getter, because certificates are renewed while the port is open. */
function withExpiry(listener: ListenerSnapshot, certificates: CertificateReloader): ListenerSnapshot {
  return {
    ...listener,
    get expiresAtMs() {
      return certificates.expiry.expiresAtMs
    },
    get expiringSubject() {
      return certificates.expiry.expiringSubject
    },
  }
}
