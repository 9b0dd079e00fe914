/**
 * The time that the primary site takes to answer its clients.
 *
 * SIM-STANDBY-9 While the primary site has no fault, it confirms every publish, commit and declaration promptly,
 * whatever happens to the standby site and to the link. It rolls a commit back only if another delivery of the commit's
 * message has been acknowledged.
 */
import type { World } from '../../world/world.ts'
import { promotionsBetween, type SiteHistory, type Tenure } from '../scenario/site-history.ts'

/** Several syncs and round trips within a site, and less than the timeouts after which a site gives up on a node. */
const ANSWER_MS_MAX = 200

interface Request {
  readonly name: string
  readonly tenure: Tenure
  readonly sentMs: number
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

  /** The caller sets the request's outcome. Leaving before the answer and a correct rollback count as `confirmed`. */
  sent(name: string, tenure: Tenure): Pick<Request, 'outcome'> {
    const request = { name, tenure, sentMs: this.#world.nowMs, outcome: undefined }
    this.#requests.push(request)
    return request
  }

  /** Checks the requests whose time is over. */
  check(): void {
    const { nowMs } = this.#world
    const history = this.#history
    const dueCount = this.#requests.findLastIndex(({ sentMs }) => sentMs + ANSWER_MS_MAX < nowMs) + 1
    for (const { name, tenure, sentMs, outcome } of this.#requests.splice(0, dueCount)) {
      if (!history.isSteady(sentMs, nowMs) || promotionsBetween(tenure, history.current).length > 0) continue
      if (outcome !== 'confirmed')
        this.#world.fail(`SIM-STANDBY-9: ${name} is ${outcome ?? 'unanswered'}, although the primary site has no fault`)
      this.counts.promptAnswers += 1
    }
  }
}
