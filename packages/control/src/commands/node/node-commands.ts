/** The commands that report a node's status, configuration and version. */
import type { Metadata } from '@warren/model'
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
  status: { needs: 'running', takesNoArguments: true, run: status },
  environment: { needs: 'anything', run: async ({ node }) => done({ warren: node.environment() }) },
  version: { needs: 'anything', run: version },
  await_startup: { needs: 'anything', takesNoArguments: true, run: awaitStartup },
}

const AWAIT_STARTUP_SECONDS = 300
const AWAIT_STEP_MS = 10_000

async function status({ node, app }: AppContext): Promise<ControlReply> {
  const isUnderMaintenance = app.metadata.member(node.id)?.isDraining === true
  const { wayOut } = app
  return done(statusFacts(node.snapshot(), { ...totals(app.metadata), isUnderMaintenance, wayOut }))
}

function totals(metadata: Metadata): { queues: number; vhosts: number } {
  let vhosts = 0
  for (const _ of metadata.vhosts()) vhosts += 1
  return { queues: metadata.queueCount, vhosts }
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
