/** The exit codes of RabbitMQ's command line tools. */
export const EXIT_USAGE = 64
export const EXIT_BAD_DATA = 65
export const EXIT_UNAVAILABLE = 69
export const EXIT_SOFTWARE = 70
export const EXIT_TIMEOUT = 75
export const EXIT_CONFIG = 78
/** Warren's own: a backup was written or restored, but lacks the messages of some queues. */
export const EXIT_INCOMPLETE = 3
