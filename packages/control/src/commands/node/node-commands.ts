/** The commands that report a node's status, configuration and version. */
import type { ControlReply, Json } from '@warren/rpc'
import {
  type AppContext,
  type CommandContext,
  type ControlCommandTable,
  DONE,
  done,
  numberOption,
} from '../../adapter/command.ts'
import { refused, timedOut } from '../../adapter/failures.ts'
import { statusFacts } from './status-facts.ts'

export const NODE_COMMANDS: ControlCommandTable = {
  ping: { needs: 'anything', run: async ({ node }) => done({ node: node.name }) },
  status: { needs: 'running', arguments: 0, run: status },
  environment: { needs: 'anything', run: async ({ node }) => done({ warren: node.environment() }) },
  version: { needs: 'anything', run: version },
  await_startup: { needs: 'anything', arguments: 0, run: awaitStartup },
}

const AWAIT_STARTUP_SECONDS = 300
const AWAIT_STEP_MS = 10_000

async function status({ node, app }: AppContext): Promise<ControlReply> {
  const isUnderMaintenance = app.metadata.member(node.id)?.isDraining === true
  const { quorumAdvice } = app
  const totals = { queues: app.metadata.queueCount, vhosts: [...app.metadata.vhosts()].length }
  return done(statusFacts(node.snapshot(), { ...totals, isUnderMaintenance, quorumAdvice }))
}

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
      emitRow(waitLine(state))
      continue
    }
    return state === 'stopped' ? refused('rabbit_is_not_running') : timedOut('await_startup', node.name, timeoutMs)
  }
}

function waitLine(state: string): Json {
  return {
    message:
      state === 'stopped'
        ? 'Not booting yet, will check again in 10 seconds...'
        : 'Still booting, will check again in 10 seconds...',
  }
}
