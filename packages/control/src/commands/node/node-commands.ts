/** The commands that report a node's status, configuration, version, plugins, memory use, certificates and log. */

import { setTimeout as sleep } from 'node:timers/promises'
import { BUILT_IN_PLUGINS, EVENT_EXCHANGE_PLUGIN, PROTOCOL_PLUGINS } from '@warren/config/plugins'
import { ok } from '@warren/kernel'
import {
  type CertifiedListener,
  certifiedListeners,
  disableEventExchange,
  enableEventExchange,
  eventExchangeVhosts,
  expiringListeners,
  groupSnapshot,
  isPeriodUnit,
  type ListenerSnapshot,
  localHealth,
  PERIOD_UNITS,
  runAction,
} from '@warren/operations'
import type { ControlReply, Json } from '@warren/rpc'
import { accepted, resultOf } from '../../adapter/action-command.ts'
import {
  type AppContext,
  type CommandContext,
  type ControlCommandTable,
  DONE,
  done,
  flagOption,
  numberOption,
  textOption,
} from '../../adapter/command.ts'
import { refused, timedOut, usage, wrongState } from '../../adapter/failures.ts'

export const NODE_COMMANDS: ControlCommandTable = {
  ping: { needs: 'anything', run: async ({ node }) => done({ node: node.name }) },
  status: { needs: 'running', arguments: 0, run: status },
  environment: { needs: 'anything', run: async ({ node }) => done({ warren: node.environment() }) },
  version: { needs: 'anything', run: version },
  await_startup: { needs: 'anything', arguments: 0, run: awaitStartup },
  server_version: {
    needs: 'anything',
    run: async ({ node }) => done({ result: 'ok', value: node.snapshot().rabbitmqVersion }),
  },
  plugins: { needs: 'anything', run: plugins },
  memory_breakdown: { needs: 'running', arguments: 0, run: memoryBreakdown },
  certificates: { needs: 'running', arguments: 0, run: certificates },
  check_certificate_expiration: { needs: 'running', arguments: 0, run: checkCertificates },
  log_tail: { needs: 'anything', arguments: 0, run: logTail },
  log_tail_stream: { needs: 'anything', arguments: 0, run: streamLog },
  log_location: { needs: 'anything', arguments: 0, run: logLocation },
}

const AWAIT_STARTUP_SECONDS = 300
const AWAIT_STEP_MS = 10_000

async function version({ node }: CommandContext): Promise<ControlReply> {
  const snapshot = node.snapshot()
  return done({ version: snapshot.version, rabbitmq_version: snapshot.rabbitmqVersion })
}

/** Emits a progress line every ten seconds. */
async function awaitStartup({ node, request, emitRow }: CommandContext): Promise<ControlReply> {
  const timeoutMs = (numberOption(request, 'timeout') ?? AWAIT_STARTUP_SECONDS) * 1000
  let leftMs = timeoutMs
  for (;;) {
    const stepMs = Math.min(leftMs, AWAIT_STEP_MS)
    const state = await node.awaitRunning(stepMs)
    if (state === 'running') return DONE
    leftMs -= stepMs
    if (leftMs > 0) {
      const progress = state === 'stopped' ? 'Not booting yet' : 'Still booting'
      emitRow({ message: `${progress}, will check again in 10 seconds...` })
      continue
    }
    return state === 'stopped' ? refused('rabbit_is_not_running') : timedOut('await_startup', node.name, timeoutMs)
  }
}

/** The value uses the field names of RabbitMQ's JSON output. */
async function status({ node, app }: AppContext): Promise<ControlReply> {
  const snapshot = await groupSnapshot({ node, app })
  const { fileDescriptors, memory } = snapshot
  const warnings = quorumLossWarnings(app.quorumAdvice)
  return done({
    active_plugins: [...BUILT_IN_PLUGINS.map(({ name }) => name), ...node.settings.plugins.enabled],
    alarms: snapshot.alarms.map((alarm) => alarmFact(alarm, snapshot.name)),
    config_files: snapshot.configFiles,
    data_directory: snapshot.dataDirectory,
    disk_free: snapshot.diskFreeBytes,
    disk_free_limit: snapshot.diskFreeLimitBytes,
    event_loop: {
      max_delay_ms: Math.max(0, ...snapshot.loopDelayMsBySecond),
      max_delay_ms_by_second: [...snapshot.loopDelayMsBySecond],
      max_delay_cpu_ms_by_second: [...snapshot.loopDelayCpuMsBySecond],
    },
    file_descriptors: {
      sockets_limit: fileDescriptors.socketsLimit,
      sockets_used: fileDescriptors.sockets,
      total_limit: fileDescriptors.totalLimit,
      total_used: fileDescriptors.total,
    },
    is_under_maintenance: app.metadata.member(node.id)?.isDraining === true,
    listeners: snapshot.listeners.map((listener) => listenerFact(listener, snapshot.name)),
    log_files: snapshot.logFiles,
    memory: { ...Object.fromEntries(memory.parts), strategy: 'rss', total: { rss: memory.totalBytes } },
    memory_by_use: Object.fromEntries(
      snapshot.memoryUses.map(({ use, bytes, limitBytes }) => [use, { bytes, limit: limitBytes }]),
    ),
    net_ticktime: snapshot.netTicktimeSeconds,
    node_name: snapshot.name,
    os: snapshot.operatingSystem,
    pid: snapshot.osProcessId,
    product_name: snapshot.product.name,
    product_version: snapshot.product.version,
    rabbitmq_version: snapshot.rabbitmqVersion,
    runtime_version: snapshot.runtimeVersion,
    ...(Object.keys(snapshot.tags).length > 0 ? { tags: { ...snapshot.tags } } : {}),
    ...(snapshot.threads && { threads: snapshot.threads.map(({ minuteLoad: _, ...thread }) => thread) }),
    totals: {
      connection_count: snapshot.connectionCount,
      queue_count: app.metadata.queueCount,
      virtual_host_count: [...app.metadata.vhosts()].length,
    },
    uptime: snapshot.uptimeSeconds,
    vm_memory_high_watermark_limit: snapshot.memoryLimitBytes,
    ...(warnings.length > 0 ? { warnings } : {}),
  })
}

export function quorumLossWarnings(quorumAdvice: string | undefined): readonly string[] {
  return quorumAdvice === undefined ? [] : [`no metadata quorum: ${quorumAdvice}`]
}

export function alarmFact(alarm: string, node: string): Json {
  return { node, resource: alarm }
}

export function listenerFact(listener: ListenerSnapshot, node: string): Json {
  return {
    interface: listener.interface,
    node,
    port: listener.port,
    protocol: listener.protocol,
    purpose: listener.purpose,
  }
}

const WITHIN = 4

/** Lists the enabled plugins, after the changes that the options `event-exchange`, `enable` and `disable` ask for. */
async function plugins({ node, request }: CommandContext): Promise<ControlReply> {
  const app = node.app()
  const named = (option: string, among = PROTOCOL_PLUGINS): readonly string[] =>
    among.map(({ name }) => name).filter((name) => textOption(request, option)?.split(',').includes(name))
  const [enable, disable] = [named('enable'), named('disable')]
  const changed = enable.length + disable.length === 0 ? ok([]) : await node.settings.plugins.change(enable, disable)
  if (!changed.ok) return refused(changed.error)
  if (request.options['event-exchange'] !== undefined) {
    if (app === undefined) return wrongState('running')
    const settings = node.environment()
    const vhost = String(settings['event_exchange.vhost'] ?? settings['default_vhost'] ?? '/')
    const isEnabled = flagOption(request, 'event-exchange')
    const place = { node, app }
    accepted<unknown>(
      await (isEnabled ? runAction(place, enableEventExchange, { vhost }) : runAction(place, disableEventExchange, {})),
    )
  }
  const builtIn = named('enable', BUILT_IN_PLUGINS)
  const notes = [...changed.value, ...(builtIn.length === 0 ? [] : node.settings.plugins.listBuiltIn(builtIn))]
  const hasEvents = app !== undefined && eventExchangeVhosts(app.metadata).length > 0
  const enabled = [...BUILT_IN_PLUGINS, ...(hasEvents ? [EVENT_EXCHANGE_PLUGIN] : [])]
  return done({
    plugins: [...enabled.map(({ name }) => name), ...node.settings.plugins.enabled],
    listed: [...node.settings.plugins.listed, ...(hasEvents ? [EVENT_EXCHANGE_PLUGIN.name] : [])],
    version: node.snapshot().rabbitmqVersion,
    ...(notes.length === 0 ? {} : { notes }),
  })
}

/** Resident memory by purpose, the largest part first. */
async function memoryBreakdown(context: AppContext): Promise<ControlReply> {
  const { totalBytes, parts } = (await groupSnapshot(context)).memory
  const known = parts.reduce((sum, [, bytes]) => sum + bytes, 0)
  // Messages are counted as buffers too, so the parts may add up to more than the total.
  const all = [...parts, ['other', Math.max(0, totalBytes - known)] as const]
  all.sort(([, left], [, right]) => right - left)
  const share = (bytes: number): number => Math.round((bytes * 10_000) / totalBytes) / 100
  return done(Object.fromEntries(all.map(([name, bytes]) => [name, { bytes, percentage: share(bytes) }])))
}

async function certificates({ node }: AppContext): Promise<ControlReply> {
  return done({ certificates: certifiedListeners(node.snapshot()).map(certificateFact) })
}

async function checkCertificates(context: AppContext): Promise<ControlReply> {
  const { request } = context
  const count = numberOption(request, 'within') ?? WITHIN
  const unit = textOption(request, 'unit') ?? 'weeks'
  if (!isPeriodUnit(unit))
    return usage(`unit '${unit}' is not supported. Please use one of: ${PERIOD_UNITS.join(', ')}`)
  const expiring = expiringListeners(await resultOf(context, localHealth, {}), { count, unit }, Date.now())
  if (expiring.length === 0) return done({ message: `No certificates are expiring within ${count} ${unit}.` })
  const lines = expiring.map(
    ({ interface: address, port, expiresAtMs, expiringSubject = 'the certificate' }) =>
      `Interface: ${address}, port: ${port}: ${expiringSubject} expires on ${new Date(expiresAtMs).toISOString()}`,
  )
  return refused([`Certificates are expiring within ${count} ${unit}:`, ...lines].join('\n'))
}

function certificateFact({
  interface: address,
  port,
  protocol,
  expiresAtMs,
  expiringSubject = '',
}: CertifiedListener): Json {
  return { interface: address, port, protocol, subject: expiringSubject, expires: new Date(expiresAtMs).toISOString() }
}

const TAIL_LINES = 50
/** A stream needs a limit, because the command cannot detect that its client has disconnected. */
const STREAM_SECONDS_MAX = 3600

async function logTail({ node, request }: CommandContext): Promise<ControlReply> {
  return done({ lines: [...node.settings.logTail(numberOption(request, 'number') ?? TAIL_LINES)] })
}

/** Emits a row for each new log line. */
async function streamLog({ node, request, emitRow }: CommandContext): Promise<ControlReply> {
  const seconds = Math.min(numberOption(request, 'duration') ?? STREAM_SECONDS_MAX, STREAM_SECONDS_MAX)
  const end = node.settings.onLogLine((line) => emitRow({ line }))
  await sleep(seconds * 1000)
  end()
  return DONE
}

async function logLocation({ node, request }: CommandContext): Promise<ControlReply> {
  const { logFiles } = node.snapshot()
  return done({ lines: request.options['all'] === true ? logFiles : logFiles.slice(0, 1) })
}
