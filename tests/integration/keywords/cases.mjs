// What a keyword matches, on the nodes and in the web UI: [keyword, texts that have it, texts that do not].
export const CASES = [
  ['deploy', ['Deploy!', 'a (DEPLOY) b', '_deploy_', '**deploy**', 're-deploy', "deploy's", '今日deployします'], []],
  ['deploy', [], ['redeploy', 'deploys', 'deploy2', 'deploy_prod', 'pre_deploy', 'üdeploy', 'deployé']],
  ['C++', ['c++ is', 'in C++.'], ['C', 'c+', 'abc++']],
  ['PAY-412', ['see pay-412, please'], ['PAY-4123', 'REPAY-412', 'PAY 412']],
  ['!help', ['a !help b'], ['help', '!helper']],
  ['a.*b', ['A.*B'], ['axxb']],
  ['on call', ['who is On  call?', 'on\ncall'], ['on calling', 'oncall', 'on the call']],
  ['Störung', ['STÖRUNG', 'Sto\u0308rung'], ['Storung', 'Störungen']],
  ['cafe', ['cafe'], ['caf\u00e9', 'cafe\u0301']],
  ['сбой', ['Это СБОЙ.'], ['сбойный']],
  ['عطل', ['هناك عطل كبير'], ['عطلة']],
  ['障害', ['本番で障害が発生'], ['障 害', '故障']],
  ['장애', ['장애가 발생'], ['장앤']],
  ['ระบบ', ['ตอนนี้ระบบล่ม'], ['ระบาย']],
  ['🔥', ['on🔥now'], ['fire']],
];
