/** The commands on a node's plugins, memory use and certificates. */

import { BUILT_IN_PLUGINS, EVENT_EXCHANGE_PLUGIN } from '@warren/config/plugins'
import {
  type CertifiedListener,
  certifiedListeners,
  disableEventExchange,
  enableEventExchange,
  eventExchangeVhosts,
  expiringListeners,
  isPeriodUnit,
  PERIOD_UNITS,
  runAction,
} from '@warren/operations'
import type { ControlReply, Json } from '@warren/rpc'
import { accepted } from '../../adapter/action-command.ts'
import {
  type AppContext,
  type CommandContext,
  type ControlCommandTable,
  done,
  flagOption,
  numberOption,
  textOption,
} from '../../adapter/command.ts'
import { refused, usage, wrongState } from '../../adapter/failures.ts'

export const PROCESS_COMMANDS: ControlCommandTable = {
  server_version: {
    needs: 'anything',
    run: async ({ node }) => done({ result: 'ok', value: node.snapshot().rabbitmqVersion }),
  },
  plugins: { needs: 'anything', run: plugins },
  memory_breakdown: { needs: 'running', arguments: 0, run: memoryBreakdown },
  certificates: { needs: 'running', arguments: 0, run: certificates },
  check_certificate_expiration: { needs: 'running', arguments: 0, run: checkCertificates },
}

const WITHIN = 4

/** Lists the enabled plugins. With the option `event-exchange`, first enables or disables that plugin. */
async function plugins({ node, request }: CommandContext): Promise<ControlReply> {
  const app = node.app()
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
  const hasEvents = app !== undefined && eventExchangeVhosts(app.metadata).length > 0
  const enabled = [...BUILT_IN_PLUGINS, ...(hasEvents ? [EVENT_EXCHANGE_PLUGIN] : [])]
  return done({ plugins: enabled.map(({ name }) => name), version: node.snapshot().rabbitmqVersion })
}

/** Resident memory by purpose, the largest part first. */
async function memoryBreakdown({ node }: AppContext): Promise<ControlReply> {
  const { totalBytes, parts } = node.snapshot().memory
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

async function checkCertificates({ node, request }: AppContext): Promise<ControlReply> {
  const count = numberOption(request, 'within') ?? WITHIN
  const unit = textOption(request, 'unit') ?? 'weeks'
  if (!isPeriodUnit(unit))
    return usage(`unit '${unit}' is not supported. Please use one of: ${PERIOD_UNITS.join(', ')}`)
  const expiring = expiringListeners(node.snapshot(), { count, unit }, Date.now())
  if (expiring.length === 0) return done({ message: `No certificates are expiring within ${count} ${unit}.` })
  const lines = expiring.map(
    ({ interface: address, port, expiresAtMs }) =>
      `Interface: ${address}, port: ${port}: expires on ${new Date(expiresAtMs).toISOString()}`,
  )
  return refused([`Certificates are expiring within ${count} ${unit}:`, ...lines].join('\n'))
}

function certificateFact({ interface: address, port, protocol, expiresAtMs }: CertifiedListener): Json {
  return { interface: address, port, protocol, expires: new Date(expiresAtMs).toISOString() }
}
