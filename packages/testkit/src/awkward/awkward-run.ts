// Sends generated awkward values through every HTTP route, ctl command, definitions section and AMQP declaration of a
// three-node cluster. No node may exit or report an internal error, and the cluster must restart with the same state.
import { deepStrictEqual } from 'node:assert'
import { readFileSync } from 'node:fs'
import { request } from 'node:http'
import { type Random, SeededRandom } from '@warren/kernel'
import { type ControlRequest, executeControl } from '@warren/rpc/client'
import { internalError } from '../../../control/src/adapter/failures.ts'
import { logIn, RawClient } from '../clients/index.ts'
import { type ApiCluster, startApiCluster } from '../http/index.ts'
import { until } from '../nodes/index.ts'
import { amqpInput } from './amqp-inputs.ts'
import { CTL_COMMANDS, ctlInput } from './ctl-inputs.ts'
import { type HttpInput, httpInput, ROUTES } from './http-inputs.ts'
import { FIXTURE, USER, VHOST } from './valid-documents.ts'

interface AwkwardReport {
  readonly inputs: number
  /** By entry point and outcome, to show that inputs are both accepted and refused. */
  readonly outcomes: Readonly<Record<string, number>>
  /** Internal errors, each with the input that caused it. */
  readonly problems: readonly string[]
}

const NODES = [1, 2, 3]
/** Inputs delete and change the objects that they refer to, so those are created again after this many. */
const INPUTS_PER_ROUND = 200
const CLIENTS = 12
/** Some commands wait by design. A request that takes longer is abandoned and counted. */
const ANSWER_MS = 3_000
const AMQP_INTERNAL_ERROR = 541
const QUOTED_LENGTH_MAX = 600

export async function runAwkwardInputs(
  count: number,
  seed: number,
  log?: (line: string) => void,
): Promise<AwkwardReport> {
  const cluster = await startApiCluster(NODES.length)
  try {
    const run = new AwkwardRun(cluster, new SeededRandom(seed))
    while (run.inputs < count) {
      await run.round()
      if (run.inputs % 10_000 === 0) log?.(`${run.inputs} inputs, ${run.problems.length} problems`)
    }
    await checkRestart(cluster)
    const logs = NODES.flatMap((number) => readFileSync(cluster.node(number).logFile, 'utf8').split('\n'))
    const crashes = logs.filter((line) => /\b(?:TypeError|RangeError|SyntaxError|AssertionError)\b/.test(line))
    const problems = [...run.problems, ...new Set(crashes.map((line) => line.slice(0, QUOTED_LENGTH_MAX)))]
    return { inputs: run.inputs, outcomes: run.outcomes, problems }
  } finally {
    await cluster.close()
  }
}

class AwkwardRun {
  inputs = 0
  readonly outcomes: Record<string, number> = {}
  readonly problems: string[] = []
  readonly #cluster: ApiCluster
  readonly #random: Random
  #routes = 0
  #commands = 0

  constructor(cluster: ApiCluster, random: Random) {
    this.#cluster = cluster
    this.#random = random
  }

  async round(): Promise<void> {
    await this.#resetFixture()
    // The inputs are drawn first, so that a seed names the same inputs however the clients interleave.
    const inputs = Array.from({ length: INPUTS_PER_ROUND }, () => this.#draw())
    const client = async (): Promise<void> => {
      for (let send = inputs.shift(); send !== undefined; send = inputs.shift()) await send()
    }
    await Promise.all(Array.from({ length: CLIENTS }, client))
    this.inputs += INPUTS_PER_ROUND
    const ended = NODES.map((number) => this.#cluster.node(number)).find(({ isRunning }) => !isRunning)
    if (ended !== undefined) throw new Error(`${ended.name} exited within ${this.inputs} inputs:\n${ended.logTail()}`)
  }

  async #resetFixture(): Promise<void> {
    const cluster = this.#cluster
    await until('the fixture is imported', async () => {
      await cluster.ask(1, `/vhosts/${VHOST}/deletion/protection`, 'DELETE')
      await cluster.ask(1, `/vhosts/${VHOST}`, 'DELETE')
      await cluster.ask(1, `/users/${USER}`, 'DELETE')
      return (await cluster.ask(1, '/definitions', 'POST', FIXTURE)).status < 300
    })
  }

  /** Routes and commands take turns, so that a short run reaches all of them. Those that change something get more. */
  #draw(): () => Promise<void> {
    const random = this.#random
    const via = 1 + random.below(NODES.length)
    const kind = random.below(10)
    if (kind < 6) {
      const writes = ROUTES.filter(({ method }) => method === 'PUT' || method === 'POST')
      const route = kind < 3 ? ROUTES[this.#routes++ % ROUTES.length] : writes[random.below(writes.length)]
      const input = httpInput(random, route as (typeof ROUTES)[number]) // Within bounds.
      return async () => this.#record('http', await this.#http(via, input), input)
    }
    if (kind < 9) {
      const spec = CTL_COMMANDS[this.#commands++ % CTL_COMMANDS.length] as (typeof CTL_COMMANDS)[number] // Within bounds.
      const input = ctlInput(random, spec)
      return async () => this.#record('ctl', await this.#ctl(via, input), input)
    }
    const frames = amqpInput(random)
    return async () => this.#record('amqp', await this.#amqp(via, frames), frames.toString('latin1'))
  }

  #record(entryPoint: string, outcome: Outcome, input: unknown): void {
    const key = `${entryPoint} ${outcome}`
    this.outcomes[key] = (this.outcomes[key] ?? 0) + 1
    if (outcome === 'failed') this.problems.push(`${entryPoint}: ${JSON.stringify(input).slice(0, QUOTED_LENGTH_MAX)}`)
  }

  /** Not `fetch`, which would resolve `.` and `..` in the path. */
  #http(via: number, { method, path, body }: HttpInput): Promise<Outcome> {
    const options = {
      host: '127.0.0.1',
      port: this.#cluster.httpPort(via),
      auth: 'guest:guest',
      method,
      path: `/api${path}`,
    }
    return new Promise((resolve) => {
      const sent = request({ ...options, signal: AbortSignal.timeout(ANSWER_MS) }, (response) => {
        const status = response.statusCode ?? 0
        response.on('error', () => resolve('unanswered'))
        response.resume().on('end', () => resolve(status === 500 ? 'failed' : status < 400 ? 'accepted' : 'refused'))
      })
      sent.on('error', () => resolve('unanswered')).end(body)
    })
  }

  async #ctl(via: number, input: ControlRequest): Promise<Outcome> {
    const node = this.#cluster.node(via)
    const result = await executeControl({
      address: { host: '127.0.0.1', port: node.options.clusterPort },
      cookie: readFileSync(node.options.cookieFile),
      clientName: 'test@localhost',
      request: input,
      timeoutMs: ANSWER_MS,
      onRow: () => undefined,
    })
    // An accepted threshold may have raised an alarm, which would block the publishes that follow.
    if (input.command === 'set_vm_memory_high_watermark') await node.control(input.command, ['0.6'])
    if (input.command === 'set_disk_free_limit') await node.control(input.command, ['1'])
    if (result.ok) return 'accepted'
    if (result.error.kind !== 'commandFailed') return 'unanswered'
    return result.error.text === internalError().text ? 'failed' : 'refused'
  }

  /** The basic.qos at the end is answered only if the channel has survived the input. */
  async #amqp(via: number, frames: Buffer): Promise<Outcome> {
    const client = await RawClient.open(this.#cluster.node(via).options.amqpPort)
    try {
      const isIn = await logIn(client, { vhost: VHOST }).then(
        () => true,
        () => false,
      )
      if (!isIn) return 'unanswered' // An earlier input has deleted the vhost or limited its connections.
      client.send(1, { kind: 'channel.open' })
      client.bytes(frames)
      client.send(1, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: 1, global: false })
      for (;;) {
        const received = await client.next(undefined, ANSWER_MS)
        if (received === undefined || received.kind === 'closed') return 'unanswered'
        if (received.kind !== 'method') continue
        const { method } = received
        if (method.kind === 'basic.qos-ok') return 'accepted'
        if (method.kind === 'channel.close' || method.kind === 'connection.close')
          return method.replyCode === AMQP_INTERNAL_ERROR ? 'failed' : 'refused'
      }
    } finally {
      client.destroy()
    }
  }
}

type Outcome = 'accepted' | 'refused' | 'unanswered' | 'failed'

async function checkRestart(cluster: ApiCluster): Promise<void> {
  // Shovels and federation links declare queues and exchanges when they start, which would change the state.
  for (const { component, vhost, name } of (await exported(cluster, 1))['parameters'] ?? []) {
    const path = [component, vhost, name].map((part) => encodeURIComponent(part ?? '')).join('/')
    await cluster.ask(1, `/parameters/${path}`, 'DELETE')
  }
  const before = await exported(cluster, 1)
  const nodes = NODES.map((number) => cluster.node(number))
  await Promise.all(nodes.map((node) => node.kill()))
  for (const node of nodes) node.start()
  await Promise.all(nodes.map((node) => node.ready()))
  for (const number of NODES) {
    await until(`node ${number} has the same definitions after the restart`, async () => {
      deepStrictEqual(await exported(cluster, number), before)
      return true
    })
  }
}

type Exported = Record<string, readonly Record<string, string>[]>

/** The definitions that a restart keeps. */
async function exported(cluster: ApiCluster, via: number): Promise<Exported> {
  const document = (await cluster.ask(via, '/definitions')).value as Exported
  const isDurable = (object: Record<string, unknown>): boolean =>
    object['durable'] !== false && object['auto_delete'] !== true
  const queues = (document['queues'] ?? []).filter(isDurable)
  const exchanges = (document['exchanges'] ?? []).filter(isDurable)
  const has = (objects: typeof queues, vhost: unknown, name: unknown): boolean =>
    objects.some((object) => object['vhost'] === vhost && object['name'] === name)
  const bindings = (document['bindings'] ?? []).filter(
    ({ vhost, source, destination }) =>
      has(exchanges, vhost, source) && has([...queues, ...exchanges], vhost, destination),
  )
  return { ...document, queues, exchanges, bindings }
}
