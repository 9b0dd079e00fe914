/** The commands that change a running node's settings until its process ends. */

import { byteCount } from '@warren/config'
import { type Amount, enforceResourceLimits, type LogLevelName } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { type AppContext, CommandRefusal, type ControlCommandTable, DONE } from '../../adapter/command.ts'
import { badArgument, refused } from '../../adapter/failures.ts'

export const SETTING_COMMANDS: ControlCommandTable = {
  set_vm_memory_high_watermark: { needs: 'running', run: setMemoryWatermark },
  set_disk_free_limit: { needs: 'running', run: setDiskFreeLimit },
  set_log_level: { needs: 'running', arguments: 1, run: setLogLevel },
  force_gc: { needs: 'running', arguments: 0, run: forceCollection },
  // The log goes to standard output, so the log collector rotates it. RabbitMQ refuses this command too.
  rotate_logs: { needs: 'running', run: async () => refused('This command does not rotate logs anymore [deprecated]') },
  suspend_listeners: { needs: 'running', arguments: 0, run: suspendListeners },
  resume_listeners: { needs: 'running', arguments: 0, run: resumeListeners },
}

const BYTES = byteCount(0, Number.MAX_SAFE_INTEGER, '2GB')
/** Maps RabbitMQ's log levels to the nearest level of Warren. */
const LOG_LEVELS: { readonly [name: string]: LogLevelName } = {
  debug: 'debug',
  info: 'info',
  notice: 'warn',
  warning: 'warn',
  error: 'error',
  critical: 'silent',
  alert: 'silent',
  emergency: 'silent',
  none: 'silent',
}

async function setMemoryWatermark({ node, app, request, log }: AppContext): Promise<ControlReply> {
  const amount = amountOf(request.arguments, 'absolute', 1)
  node.settings.setMemoryLimit(amount)
  log.info('memory watermark changed', { ...amount })
  await enforceResourceLimits({ node, app })
  return DONE
}

async function setDiskFreeLimit({ node, app, request, log }: AppContext): Promise<ControlReply> {
  const amount = amountOf(request.arguments, 'mem_relative', Number.MAX_SAFE_INTEGER)
  node.settings.setDiskFreeLimit(amount)
  log.info('disk free limit changed', { ...amount })
  await enforceResourceLimits({ node, app })
  return DONE
}

/**
 * Parses a fraction such as `0.5` or a size such as `2GB`. The keyword `word` selects the form that is not the default.
 */
function amountOf(given: readonly string[], word: 'absolute' | 'mem_relative', factorMax: number): Amount {
  const [value = '', ...rest] = given[0] === word ? given.slice(1) : given
  if (rest.length > 0 || value === '') throw new CommandRefusal(badArgument('one amount is expected'))
  if ((given[0] === word) === (word === 'mem_relative')) {
    const factor = /^\d+(\.\d+)?$/.test(value) ? Number(value) : Number.NaN
    if (factor >= 0 && factor <= factorMax) return { kind: 'relative', factor }
    throw new CommandRefusal(badArgument('The threshold should be a fraction between 0.0 and 1.0'))
  }
  const bytes = BYTES.parse(value)
  if (!bytes.ok) throw new CommandRefusal(badArgument(bytes.error))
  return { kind: 'absolute', bytes: bytes.value }
}

async function setLogLevel({ node, log }: AppContext, name: string): Promise<ControlReply> {
  const level = Object.hasOwn(LOG_LEVELS, name) ? LOG_LEVELS[name] : undefined
  if (level === undefined) {
    return refused(`level ${name} is not supported. Try one of debug, info, warning, error, critical, none`)
  }
  log.warn('log level changed', { to: name })
  node.settings.setLogLevel(level)
  return DONE
}

async function forceCollection({ node }: AppContext): Promise<ControlReply> {
  node.settings.collectGarbage()
  return DONE
}

async function suspendListeners({ app, log }: AppContext): Promise<ControlReply> {
  app.suspendListeners()
  log.warn('listeners suspended: new client connections are refused')
  return DONE
}

async function resumeListeners({ app, log }: AppContext): Promise<ControlReply> {
  const resumed = await app.resumeListeners()
  if (!resumed.ok) return refused(resumed.error.text)
  log.info('listeners resumed')
  return DONE
}
