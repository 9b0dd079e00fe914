apiVersion: v2
name: warren
description: A cluster of Warren, a message broker that is compatible with RabbitMQ
type: application
version: 0.9.0-dev
appVersion: 0.9.0-dev
kubeVersion: '>=1.25.0-0'
keywords: [amqp, mqtt, stomp, rabbitmq]
