display_information:
  name: Søren's Shipper
features:
  bot_user: {display_name: Shipper}
  app_home:
    home_tab_enabled: true
  slash_commands:
    - command: /ship
      usage_hint: "[service]"
      description: &what Ships a service
  shortcuts:
    - {name: Ship this, type: message, callback_id: ship_this, description: *what}
  agent_view:
    agent_description: Ask me
    suggested_prompts: [{title: Status, message: "What is out?"}]
  unfurl_domains: [example.org]
oauth_config:
  scopes:
    bot: [commands, "dnd:read"]
settings:
  socket_mode_enabled: true
  event_subscriptions:
    bot_events: [app_mention, link_shared, team_join, team_join]
