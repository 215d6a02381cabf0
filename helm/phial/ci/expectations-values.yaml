expectations:
  - {id: billing}
  - {id: shop/web, min: 2, description: "The shop: its front, #1", severity: warning, labels: {team: shop}}
  - {id: shop/backup, cron: "0 3,15 * * 1-5", tz: Europe/Berlin, grace: 30m, maxRun: 2h}
  - {id: shop/report, interval: 6h, max-run: 1h30m}
  - {id: shop/www, url: "https://shop.example.com/", interval: 30s}
mutes:
  - {id: shop/, cron: "0 2 * * 0", for: 2h}
alerts:
  receivers:
    - pager http://alertmanager.monitoring:9093
    - {name: shop, url: "https://push.example.com/shop", format: text, prefix: shop/, headers: {Priority: high}}
