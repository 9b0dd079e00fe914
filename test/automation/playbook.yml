# One task for each module of community.rabbitmq that manages an object, and a node's maintenance.
- hosts: localhost
  gather_facts: false
  collections: [community.rabbitmq]
  vars:
    api:
      &api {
        login_user: admin,
        login_password: secret,
        login_host: 127.0.0.1,
        login_port: "{{ http_port }}",
        vhost: shop,
      }
  tasks:
    - name: plugins
      rabbitmq_plugin: { names: "rabbitmq_management,rabbitmq_shovel,rabbitmq_federation" }
    - name: feature flag
      rabbitmq_feature_flag: { node: "{{ node }}", name: quorum_queue }
    - name: vhost
      rabbitmq_vhost: { node: "{{ node }}", name: shop }
    - name: vhost limits
      rabbitmq_vhost_limits: { vhost: shop, max_connections: 100, max_queues: 50 }
    - name: user
      rabbitmq_user:
        node: "{{ node }}"
        user: admin
        password: secret
        update_password: always
        tags: administrator,monitoring
        permissions: [{ vhost: shop, configure_priv: ".*", read_priv: ".*", write_priv: ".*" }]
        topic_permissions: [{ vhost: shop, exchange: sales, read_priv: ".*", write_priv: '^sale\.' }]
    - name: user limits
      rabbitmq_user_limits: { user: admin, max_connections: 10, max_channels: 20 }
    - name: policy
      rabbitmq_policy:
        node: "{{ node }}"
        vhost: shop
        name: limits
        pattern: '^orders\.'
        apply_to: queues
        priority: "1"
        tags: { max-length: 1000, delivery-limit: 5, dead-letter-exchange: failed }
    - name: parameter
      rabbitmq_parameter:
        node: "{{ node }}"
        vhost: shop
        component: federation-upstream
        name: origin
        value: ' {"uri": "amqp://", "expires": 3600000}'
    - name: global parameter
      rabbitmq_global_parameter: { node: "{{ node }}", name: team, value: '"sales"' }
    - name: exchange
      rabbitmq_exchange: { <<: *api, name: sales, exchange_type: topic }
    - name: queue
      rabbitmq_queue: { <<: *api, name: orders.new, message_ttl: 60000, arguments: { x-queue-type: quorum } }
    - name: binding
      rabbitmq_binding:
        { <<: *api, name: sales, destination: orders.new, destination_type: queue, routing_key: "sale.#" }

    - when: is_new_node | bool
      block:
        - name: drain
          rabbitmq_upgrade: { node: "{{ node }}", action: drain }
        - name: drain again
          rabbitmq_upgrade: { node: "{{ node }}", action: drain }
        - name: revive
          rabbitmq_upgrade: { node: "{{ node }}", action: revive }
        - name: post upgrade
          rabbitmq_upgrade: { action: post_upgrade }
