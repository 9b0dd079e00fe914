/** Reads the ready messages of a queue page by page, without removing them. This node applies the selector. */
import { ContentMatcher, type MessageFilter, parseJmsSelector, selectorBytes } from '@warren/amqp10-codec'
import type { BrowsedPage } from '@warren/broker'
import { scanUnits, WORK } from '@warren/kernel'
import { SELECTOR_ARGUMENT } from '@warren/model'
import type { Lease } from '@warren/resources'
import { Refusal } from '../node/session-error.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'
import { browseQueue } from '../topology/lookups.ts'

/** The leader also limits the size of a page. */
const PAGE_MESSAGES = 256
/** The heap memory of a browser, with the buffers of its matcher. */
const BROWSER_BYTES = 8_192

type Messages = BrowsedPage['messages']
type PageDone = (messages: Messages, isLast: boolean) => void

/** Checks the selector, the permission and the queue. The caller must close the browser. */
export function openBrowser(
  scope: ChannelScope,
  queue: string,
  selector: string | undefined,
  done: (browser: QueueBrowser) => void,
): void {
  const { host } = scope
  const parsed = selector === undefined ? undefined : parseJmsSelector(selector)
  if (parsed?.ok === false) {
    const subject = { name: queue, vhost: host.vhost, argument: SELECTOR_ARGUMENT }
    throw new Refusal({ kind: 'invalidConsumerArgument', ...subject, problem: parsed.error })
  }

  const filter = parsed?.value
  const bytes = BROWSER_BYTES + (filter === undefined ? 0 : selectorBytes(selector ?? '', filter))
  browseQueue(scope, queue, 0, 0, () => {
    const lease = host.takeSubscription(bytes)
    if (!lease.ok) throw new Refusal(lease.error)
    done(new QueueBrowser(scope, queue, filter, lease.value))
  })
}

export class QueueBrowser {
  readonly #scope: ChannelScope
  readonly #queue: string
  readonly #filter: MessageFilter | undefined
  #matcher: ContentMatcher | undefined = undefined
  readonly #lease: Lease
  #next = 0

  constructor(scope: ChannelScope, queue: string, filter: MessageFilter | undefined, lease: Lease) {
    this.#scope = scope
    this.#queue = queue
    this.#filter = filter
    this.#lease = lease
  }

  /** A request of the channel. A page may be empty although more messages follow. */
  nextPage(done: PageDone): void {
    this.#scope.request(() =>
      browseQueue(this.#scope, this.#queue, this.#next, PAGE_MESSAGES, (page) => {
        this.#next = page.next
        this.#select(page.messages, [], (selected) => done(selected, page.isLast))
      }),
    )
  }

  /** Idempotent. */
  close(): void {
    this.#lease.release()
  }

  /** Examines at least one message, and the others in as many turns as the scheduler asks for. */
  #select(messages: Messages, selected: Messages[number][], done: (selected: Messages) => void): void {
    const scope = this.#scope
    for (const [offset, message] of messages.entries()) {
      if (offset > 0 && !scope.mayRun()) {
        const rest = messages.slice(offset)
        const heldBytes = [...selected, ...rest].reduce((sum, { content }) => sum + content.length, 0)
        scope.awaitTurn(() => this.#select(rest, selected, done), heldBytes)
        return
      }
      if (!this.#matches(message.content)) continue
      scope.scheduler.charge(WORK.delivery + scanUnits(message.content.length))
      selected.push(message)
    }
    done(selected)
  }

  #matches(content: Buffer): boolean {
    const filter = this.#filter
    if (filter === undefined) return true
    this.#matcher ??= new ContentMatcher()
    const bytes = this.#matcher.read(content, 0, content.length)
    this.#scope.scheduler.charge(WORK.selector + (1 + filter.passes) * scanUnits(bytes))
    return this.#matcher.matches(filter) === true
  }
}
