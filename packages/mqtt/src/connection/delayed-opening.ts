/** Keeps a client from timing out while its session waits for an earlier connection with the same id (MQTTCONN-7). */
import type { Timer, Timers } from '@warren/kernel'
import type { ClientConnection } from '@warren/session'
import type { PacketIntake } from '../codec/packet-intake.ts'
import { type Output, PINGRESP_PACKET } from '../codec/server-packets.ts'

/** Longer than the read-ahead of a silent connection. The wait also slows down a client that reconnects in a loop. */
const CONNACK_DELAY_MS = 300
/** Further input waits in the socket, like that of any throttled publisher. */
const WAITING_BYTES_MAX = 65_536

interface DelayedOpeningHost {
  readonly timers: Timers
  /** The opening of the session holds both of these until after `end`. */
  readonly reading: ClientConnection['reading']
  readonly intake: PacketIntake
  readonly output: Output
  /** Returns false if CONNACK cannot be sent yet. */
  sendConnack(): boolean
}

export class DelayedOpening {
  readonly #host: DelayedOpeningHost
  #timer: Timer
  #state: 'beforeConnack' | 'afterConnack' | 'ended' = 'beforeConnack'

  constructor(host: DelayedOpeningHost) {
    this.#host = host
    this.#timer = this.#acceptLater()
  }

  received(): void {
    if (this.#state !== 'afterConnack') return
    const { intake, output } = this.#host
    for (let count = intake.takePendingPings(); count > 0; count -= 1) output.append(PINGRESP_PACKET)
    this.#host.reading.readDuringRequest(intake.pendingBytes < WAITING_BYTES_MAX)
  }

  end(): void {
    this.#state = 'ended'
    this.#timer.cancel()
    this.#host.reading.readDuringRequest(false)
  }

  #acceptLater(): Timer {
    return this.#host.timers.after(CONNACK_DELAY_MS, () => {
      const isSent = this.#host.sendConnack()
      if (this.#state === 'ended') return // The client does not accept the size of CONNACK.

      if (isSent) this.#state = 'afterConnack'
      else this.#timer = this.#acceptLater()
      this.received()
    })
  }
}
