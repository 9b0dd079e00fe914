/** The library entry point: runs a broker in the caller's process. */
import type { StartBroker } from './embedded/api.ts'
import { startBroker as start } from './embedded/start-broker.ts'

export type { Broker, BrokerNode, BrokerOptions, BrokerProtocol, StartBroker } from './embedded/api.ts'
export const startBroker: StartBroker = start
