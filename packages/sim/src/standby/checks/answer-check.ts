/**
 * The time that the primary site takes to answer its clients.
 *
 * SIM-STANDBY-9 While the primary site has no fault, it confirms every publish, commit and declaration promptly,
 * whatever happens to the standby site and to the link. A commit may still be rolled back if it acknowledges a delivery
 * from before the end of a fault, because another delivery of that message may have been settled.
 */
import type { World } from '../../world/world.ts'
import { promotionsBetween, type SiteHistory, type Tenure } from '../scenario/site-history.ts'

/** Several syncs and round trips within a site, and less than the timeouts after which a site gives up on a node. */
const ANSWER_MS_MAX = 200

interface Request {
  readonly name: string
  readonly tenure: Tenure
  readonly sentMs: number
  /** For a commit, the time of the delivery that it acknowledges. */
  readonly deliveredMs: number | undefined
  /** Undefined until the broker has answered. */
  outcome: 'confirmed' | 'refused' | undefined
}

export class AnswerCheck {
  readonly counts = { promptAnswers: 0 }
  readonly #world: World
  readonly #history: SiteHistory
  /** Oldest first. */
  readonly #requests: Request[] = []

  constructor(world: World, history: SiteHistory) {
    this.#world = world
    this.#history = history
  }

  /** The caller sets the request's outcome. A client that leaves before the answer sets `confirmed`. */
  sent(name: string, tenure: Tenure, deliveredMs?: number): Pick<Request, 'outcome'> {
    const request = { name, tenure, sentMs: this.#world.nowMs, deliveredMs, outcome: undefined }
    this.#requests.push(request)
    return request
  }

  /** Checks the requests whose time is over. */
  check(): void {
    const { nowMs } = this.#world
    const history = this.#history
    const dueCount = this.#requests.findLastIndex(({ sentMs }) => sentMs + ANSWER_MS_MAX < nowMs) + 1
    for (const { name, tenure, sentMs, deliveredMs, outcome } of this.#requests.splice(0, dueCount)) {
      if (!history.isSteady(sentMs, nowMs) || promotionsBetween(tenure, history.current).length > 0) continue
      const mayBeRolledBack = deliveredMs !== undefined && history.failures.overlaps(deliveredMs, sentMs)
      if (outcome === 'refused' && mayBeRolledBack) continue

      if (outcome !== 'confirmed')
        this.#world.fail(`SIM-STANDBY-9: ${name} is ${outcome ?? 'unanswered'}, although the primary site has no fault`)
      this.counts.promptAnswers += 1
    }
  }
}
