// A broker under comparison: how clients and an operator's commands reach it, and its clock.
import { readFileSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { executeControl } from '@warren/rpc/client'
import { RawClient } from '@warren/testkit/clients'
import type { LocalNode } from '@warren/testkit/nodes'
import type { RabbitmqNode } from '@warren/testkit/rabbitmq'

const CONTROL_MS = 20_000

export interface ControlCommand {
  readonly command: string
  readonly vhost?: string
  readonly arguments?: readonly string[]
}

/** The time by which the broker's timers run. */
export interface TargetClock {
  nowMs(): number
  pass(ms: number): Promise<void>
}

const REAL_CLOCK: TargetClock = { nowMs: () => performance.now(), pass: (ms) => setTimeout(ms) }

export interface Target {
  readonly name: string
  readonly clock: TargetClock
  /** How long to wait where nothing should come: longer when it is to be recorded that nothing does. */
  readonly quietMs: number
  connect(options?: { readonly answersClose?: boolean }): Promise<RawClient>
  /** Rejects when the command fails. */
  control(command: ControlCommand): Promise<void>
}

export function warrenTarget(node: LocalNode, quietMs: number): Target {
  return {
    name: 'warren',
    clock: REAL_CLOCK,
    quietMs,
    connect: (options) => RawClient.open(node.options.amqpPort, options),
    async control({ command, vhost, arguments: commandArguments = [] }) {
      const result = await executeControl({
        address: { host: '127.0.0.1', port: node.options.clusterPort },
        cookie: readFileSync(node.options.cookieFile),
        clientName: `semantics-${process.pid}@localhost`,
        request: { command, arguments: commandArguments, options: {}, ...(vhost === undefined ? {} : { vhost }) },
        timeoutMs: CONTROL_MS,
        onRow: () => {},
      })
      if (!result.ok) throw new Error(`${command} ${commandArguments.join(' ')}: ${JSON.stringify(result.error)}`)
    },
  }
}

export function rabbitmqTarget(node: RabbitmqNode, quietMs: number): Target {
  return {
    name: 'rabbitmq',
    clock: REAL_CLOCK,
    quietMs,
    connect: (options) => RawClient.open(node.amqpPort, options),
    async control({ command, vhost, arguments: commandArguments = [] }) {
      const vhostFlag = vhost === undefined ? [] : ['-p', vhost]
      node.ctl(command, ...vhostFlag, ...commandArguments)
    },
  }
}

/** Vhosts and users that the cases speak of; each has its name as password. */
export const PREPARATION: readonly ControlCommand[] = [
  { command: 'add_vhost', arguments: ['v1'] },
  { command: 'add_user', arguments: ['al', 'al'] },
  { command: 'add_user', arguments: ['bob', 'bob'] },
  { command: 'add_user', arguments: ['nil', 'nil'] },
  { command: 'set_user_tags', arguments: ['bob', 'impersonator'] },
  { command: 'set_permissions', vhost: 'v1', arguments: ['guest', '.*', '.*', '.*'] },
  // `c` may be configured, `w` written and `r` read; `m` all three; a name may hold several of these letters.
  { command: 'set_permissions', vhost: '/', arguments: ['al', '^al-.*[cm]', '^al-.*[wm]', '^al-.*[rm]'] },
  { command: 'set_permissions', vhost: '/', arguments: ['bob', '', '.*', ''] },
]

export async function prepare(target: Target): Promise<void> {
  for (const command of PREPARATION) await target.control(command)
}
