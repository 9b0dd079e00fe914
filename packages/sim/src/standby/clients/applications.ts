/** The clients of all sites. Any node that accepts clients gets some, also in a site that was replaced. */
import type { SimBroker } from '../../cluster/sim-broker.ts'
import type { Root } from '../checks/work-ledger.ts'
import type { Tenure } from '../scenario/site-history.ts'
import type { Sites } from '../scenario/sites.ts'
import type { ClientContext } from './client-context.ts'
import { MqttClients } from './mqtt-clients.ts'
import { SiteClients } from './site-clients.ts'

export class Applications {
  readonly #sites: Sites
  readonly #context: ClientContext
  readonly #mqtt: MqttClients
  readonly #repeatable: Root[] = []
  readonly #clients = new Map<Tenure, SiteClients>()

  constructor(sites: Sites, context: ClientContext) {
    this.#sites = sites
    this.#context = context
    this.#mqtt = new MqttClients(context)
  }

  get isAudited(): boolean {
    return this.#mqtt.isAudited
  }

  /** Drops the clients, whose stream handles would otherwise outlive the streams. */
  end(): void {
    this.#clients.clear()
  }

  /** Lets each client take one step. */
  act(): void {
    const hosts = new Map<Tenure, readonly SimBroker[]>()
    for (const host of this.#sites.running(this.#sites.all)) {
      if (!host.takesRequests) continue
      const tenure = this.#context.history.tenureOf(host.metadata())
      hosts.set(tenure, [...(hosts.get(tenure) ?? []), host])
    }

    for (const [tenure, own] of hosts) {
      const clients = this.#clients.get(tenure) ?? new SiteClients(tenure, this.#context, this.#mqtt, this.#repeatable)
      this.#clients.set(tenure, clients)
      clients.act(own)
    }
  }
}
