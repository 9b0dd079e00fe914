<?php
// The worker of RabbitMQ's tutorial on work queues. It also requeues a job that fails. scenarios.ts describes the jobs.
require_once 'PhpAmqpLib/autoload.php';

use PhpAmqpLib\Connection\AMQPStreamConnection;
use PhpAmqpLib\Message\AMQPMessage;
use PhpAmqpLib\Wire\AMQPTable;

const KILL_SIGNAL = 9;

class JobFailed extends Exception
{
}

function record(string $event, object $job): void
{
    file_put_contents(getenv('JOURNAL'), "$event $job->name\n", FILE_APPEND);
}

function run(object $job): void
{
    record('started', $job);
    $attempt = count(array_keys(file(getenv('JOURNAL')), "started $job->name\n"));
    if (strlen($job->document) !== $job->bytes) {
        throw new LengthException("the document of $job->name has " . strlen($job->document) . ' bytes');
    }
    sleep($job->seconds);
    if ($attempt <= $job->crashes) {
        posix_kill(getmypid(), KILL_SIGNAL);
    }
    if ($attempt <= $job->failures) {
        throw new JobFailed($job->name);
    }
}

$queue = getenv('QUEUE');
$uri = parse_url(getenv('BROKER_URI'));
$connection = new AMQPStreamConnection($uri['host'], $uri['port'], $uri['user'], $uri['pass']);
$channel = $connection->channel();
$channel->queue_declare($queue, durable: true, auto_delete: false, arguments: new AMQPTable(['x-queue-type' => getenv('QUEUE_TYPE')]));
$channel->basic_qos(0, (int) getenv('PREFETCH'), false);
$channel->basic_consume($queue, callback: function (AMQPMessage $message) use ($channel, $queue) {
    $job = json_decode($message->getBody());
    try {
        run($job);
    } catch (JobFailed) {
        $message->nack(requeue: true);

        return;
    }
    $message->ack();
    // The response shows that the connection was still open when the acknowledgement arrived.
    $channel->queue_declare($queue, passive: true);
    record('finished', $job);
});
while ($channel->is_consuming()) {
    $channel->wait();
}
