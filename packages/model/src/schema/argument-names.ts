/** The names of the arguments that several packages read. */

/** An argument of a consumer, or of a queue that accepts only matching messages. */
export const SELECTOR_ARGUMENT = 'x-jms-selector'
/** An argument of a consumer that precedes all others, like ActiveMQ's exclusive consumer. */
export const PREFERRED_ARGUMENT = 'x-preferred-consumer'
/** A queue argument: the container id of the AMQP 1.0 client whose messages the queue does not accept. */
export const NO_LOCAL_ARGUMENT = 'x-jms-no-local'
/** The queue argument that selects 2 or 32 priorities. */
export const QUORUM_PRIORITIES_ARGUMENT = 'x-quorum-priorities'
