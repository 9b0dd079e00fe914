/** Programs outside the cluster that have HTTP alone. Each request goes to any node; they answer in parts, at once, late, twice or never. */
import type { QueueName, VhostName } from '@warren/kernel'
import type { SimCluster, SimNode, World } from '@warren/sim'
import type { Delivery, HttpLedger } from './http-ledger.ts'
import type { HttpNode, Request, Response } from './http-node.ts'

export const VHOST = '/' as VhostName
export const QUEUES = ['first', 'second'] as readonly string[] as readonly QueueName[]
export const RETURN_MS_MAX = 2_500
const USER = 'guest'
const WAY_MS_MAX = 3
/** Where nothing fails a request is through by then. */
const MARGIN_MS = 300
const PATIENCE_MS = 3_000

export interface Dependencies {
  readonly world: World
  readonly cluster: SimCluster
  readonly ledger: HttpLedger
  readonly isFaultless: boolean
  httpOf(node: SimNode): HttpNode | undefined
}

interface Taken {
  readonly token: string | null
  readonly messages: readonly { readonly tag: number; readonly payload: string; readonly redelivered: boolean }[]
}

interface Batch {
  readonly token: string
  readonly holder: HttpNode
  /** Its time passes between these two. */
  readonly knownUntilMs: number
  readonly unknownFromMs: number
}

type Tagged = readonly (readonly [tag: number, delivery: Delivery])[]
/** Where a request goes, and how long it is on its way. */
type Way = { readonly node: SimNode; readonly ms: number }

export class HttpPrograms {
  /** `draining`: nothing is published, and all is acknowledged. */
  phase: 'working' | 'draining' | 'over' = 'working'
  readonly #dependencies: Dependencies
  /** By id: deliveries that are answered for only when their message has come again. */
  readonly #forgotten = new Map<string, { readonly batch: Batch; readonly part: Tagged }>()

  constructor(dependencies: Dependencies) {
    this.#dependencies = dependencies
  }

  begin(): void {
    for (let count = 0; count < 2; count += 1) this.#repeat(400, () => this.#publish())
    for (let count = 0; count < 3; count += 1) this.#repeat(200, () => this.#take())
  }

  async #publish(): Promise<void> {
    if (this.phase !== 'working') return
    const { world, ledger, isFaultless } = this.#dependencies
    const messages = Array.from({ length: 1 + world.random.below(8) }, () => ({
      routing_key: world.chance(0.1) ? 'nowhere' : world.pick(QUEUES),
      payload: ledger.publishing().padEnd(world.random.below(600)),
    }))
    const path = '/exchanges/:vhost/:name/messages'
    const response = await this.#ask({ path, parameters: { name: 'amq.default' }, body: { messages } })
    const { results = [] } = response?.status === 200 ? (response.value as { results?: readonly string[] }) : {}
    for (const [at, { routing_key: key, payload }] of messages.entries()) {
      const [id, fate] = [payload.trim(), results[at] ?? 'unknown']
      world.note('published', id, key, fate)
      ledger.published(id, fate)
      const isWrong = key === 'nowhere' ? fate === 'confirmed' : isFaultless && fate !== 'confirmed'
      if (isWrong) world.fail(`${id} for ${key} is ${fate}`)
    }
  }

  async #take(): Promise<void> {
    const { world, cluster, ledger, isFaultless, httpOf } = this.#dependencies
    const [way, queue] = [this.#way(), world.pick(QUEUES) as QueueName] // There are two.
    const holder = httpOf(way.node)
    if (holder === undefined) return
    const [waitMs, returnMs] = [world.pick([0, 100, 700]) ?? 0, Math.round(world.between(1_000, RETURN_MS_MAX))]
    const patienceMs = this.phase === 'working' && world.chance(0.1) ? world.between(0, waitMs + 10) : PATIENCE_MS
    const asked = { atMs: world.nowMs, epoch: way.node.metadata?.queue(VHOST, queue)?.epoch ?? 0 }
    const body = { count: 1 + world.random.below(8), wait_ms: waitMs, return_ms: returnMs }
    const path = '/queues/:vhost/:name/messages/take'
    const response = await this.#ask({ path, parameters: { name: queue }, body }, way, patienceMs)
    if (isFaultless && patienceMs === PATIENCE_MS && response?.status !== 200)
      world.fail(`${queue} cannot be taken from`)
    if (response?.status !== 200) return
    const { token, messages } = response.value as Taken
    if (isFaultless && token === null && world.nowMs < asked.atMs + waitMs) world.fail('a take has not waited')
    if (messages.length > body.count) world.fail('a take has more than was asked for')
    const came = { atMs: world.nowMs, epoch: cluster.metadata.committed.queue(VHOST, queue)?.epoch ?? 0 }
    const knownUntilMs = came.atMs - WAY_MS_MAX + returnMs
    const tagged = messages.map(({ tag, payload, redelivered: isRedelivered }) => {
      const delivery = {
        id: payload.trim(),
        queue,
        node: way.node.id,
        isRedelivered,
        asked,
        came,
        heldUntilMs: knownUntilMs,
      }
      world.note('came', delivery.id, isRedelivered, way.node.id, asked, came)
      ledger.came(delivery)
      return [tag, delivery] as const
    })
    if (token !== null) this.#answerFor({ token, holder, knownUntilMs, unknownFromMs: came.atMs + returnMs }, tagged)
  }

  /** Later, while the program takes more. */
  #answerFor(batch: Batch, tagged: Tagged): void {
    const { world } = this.#dependencies
    const isDraining = this.phase !== 'working'
    if (!isDraining && this.#answerForgotten(tagged)) {
      this.#after(MARGIN_MS, () => this.#answer(batch, { kind: 'requeue', part: tagged, isAll: true }, this.#way()))
      return
    }
    const cut = isDraining ? 0 : world.random.below(tagged.length)
    const parts = [tagged.slice(0, cut), tagged.slice(cut)].filter((part) => part.length > 0)
    const pause = (): number => world.between(0, isDraining || world.chance(0.6) ? 30 : 2 * RETURN_MS_MAX)
    // As two workers do that end at the same time.
    const together = world.chance(0.3) ? { way: this.#way(), pauseMs: pause() } : undefined
    for (const part of parts) {
      if (!isDraining && world.chance(0.3)) {
        for (const one of part) this.#forgotten.set(one[1].id, { batch, part: [one] })
        continue
      }
      const { way, pauseMs } = together ?? { way: this.#way(), pauseMs: pause() }
      const kind = isDraining ? 'ack' : (world.pick(['ack', 'ack', 'reject', 'requeue'] as const) ?? 'ack')
      this.#after(pauseMs, () => this.#answer(batch, { kind, part, isAll: parts.length === 1 }, way))
    }
    if (world.chance(0.1)) this.#after(pause(), () => this.#answerAsOtherUser(batch))
  }

  /**
   * SIM-HTTP-2: earlier deliveries of these are acknowledged now that somebody else has them. Whether a token of one
   * may still be known.
   */
  #answerForgotten(tagged: Tagged): boolean {
    const { world } = this.#dependencies
    const earlier = tagged.flatMap(([, { id }]) => this.#forgotten.get(id) ?? [])
    for (const [, { id }] of tagged) this.#forgotten.delete(id)
    for (const { batch, part } of earlier)
      this.#after(0, () => this.#answer(batch, { kind: 'ack', part, isAll: false }, this.#way()))
    return earlier.some(({ batch }) => !batch.holder.isOver && world.nowMs < batch.unknownFromMs)
  }

  async #answer(
    batch: Batch,
    {
      kind,
      part,
      isAll,
    }: { readonly kind: 'ack' | 'reject' | 'requeue'; readonly part: Tagged; readonly isAll: boolean },
    way: Way,
  ): Promise<void> {
    const { world, ledger, isFaultless, httpOf } = this.#dependencies
    const isLate = batch.holder.isOver || world.nowMs > batch.unknownFromMs
    const isInTime = world.nowMs < batch.knownUntilMs - MARGIN_MS
    if (isLate) ledger.counts.lateAnswers += 1
    for (const [, delivery] of part) {
      if (kind === 'requeue') delivery.heldUntilMs = 0
      else if (!isLate) ledger.ending(delivery)
    }
    const body = { [kind]: isAll && world.chance(0.5) ? 'all' : part.map(([tag]) => tag) }
    const request = { path: '/taken/:token', parameters: { token: batch.token }, body } as const
    const status = (await this.#ask(request, way))?.status
    const ids = part.map(([, { id }]) => id).join()
    world.note('answered', kind, ids, isLate ? 'late' : '', status)
    if (isLate && status === 200) world.fail(`the token of ${ids} is known beyond its time, or its node's`) // SIM-HTTP-3
    // Questions between nodes get lost in every run.
    const isLost = status === undefined && httpOf(way.node) !== batch.holder
    if (isFaultless && isInTime && status !== 200 && !isLost) world.fail(`the answer for ${ids} gets ${status}`) // SIM-HTTP-5
    if (status !== 200) return
    if (kind !== 'requeue') for (const [, delivery] of part) ledger.ended(delivery)
    if (world.chance(0.2) && (await this.#ask(request))?.status === 200) world.fail(`${ids} are answered for twice`)
  }

  async #answerAsOtherUser({ token }: Batch): Promise<void> {
    const response = await this.#ask({ path: '/taken/:token', parameters: { token }, body: {}, user: 'stranger' })
    if (response?.status === 200) this.#dependencies.world.fail('a token is known to another user') // SIM-HTTP-3
  }

  #way(): Way {
    const { world, cluster } = this.#dependencies
    return { node: world.pick([...cluster.nodes.values()]) as SimNode, ms: world.between(0.1, WAY_MS_MAX) } // There are two at least.
  }

  /** Undefined: no response has come. */
  #ask(request: Omit<Request, 'method' | 'user'> & Partial<Request>, way = this.#way(), patienceMs = PATIENCE_MS) {
    const { world, httpOf } = this.#dependencies
    const { process } = way.node
    const http = httpOf(way.node)
    return new Promise<Response | undefined>((resolve) => {
      if (http === undefined) return resolve(undefined)
      let hangUp = (): void => undefined
      process.afterTrue(way.ms, () => {
        if (http.isOver) return
        const served = http.serve({ method: 'POST', user: USER, ...request })
        hangUp = served.hangUp
        void served.response.then((response) => {
          if (response.status === 500) world.note('500', request.path, response.value)
          if (!http.isOver) world.schedule(way.ms, () => resolve(response))
        })
      })
      world.schedule(patienceMs, () => {
        resolve(undefined)
        process.afterTrue(way.ms, () => http.isOver || hangUp())
      })
    })
  }

  #repeat(gapMsMax: number, work: () => Promise<void>): void {
    this.#after(this.#dependencies.world.between(1, gapMsMax), async () => {
      if (this.phase === 'over') return
      await work()
      this.#repeat(gapMsMax, work)
    })
  }

  #after(delayMs: number, work: () => Promise<void>): void {
    const { world } = this.#dependencies
    world.schedule(delayMs, () => void work().catch((error: unknown) => world.abort(error)))
  }
}
