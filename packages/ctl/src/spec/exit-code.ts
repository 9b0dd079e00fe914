/** Of RabbitMQ's command line. */
export const EXIT_USAGE = 64
export const EXIT_UNAVAILABLE = 69
export const EXIT_SOFTWARE = 70
export const EXIT_TIMEOUT = 75
