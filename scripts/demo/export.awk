# Writes the sample company as a Mattermost export, for `raftogramctl import`:
#
#   awk -v now=UNIX_TIME -v midnight=UNIX_TIME -v weekday=1..7 -f export.awk company.txt scenes.txt >import.jsonl
#
# Only the times depend on these variables. It is POSIX awk, because ./do run installs no other interpreter.

BEGIN {
    FS = "|"
    WORKING_DAYS = 260
    seed = 1
}

/^#/ { next }
FILENAME ~ /company\.txt$/ { read_company(); next }
{ read_scenes() }

END {
    print "{\"type\":\"version\",\"version\":1}"
    record("team", "\"name\":\"fernwick\"")
    for (c = 1; c <= conversations; c++) if (kind[c] != "direct") write_channel(c)
    for (p = 1; p <= people; p++) write_person(person[p])
    for (c = 1; c <= conversations; c++) write_history(c)
}

# From 1 to n. Each awk has another rand(), so this is the generator of Park and Miller.
function random(n) {
    seed = (seed * 16807) % 2147483647
    return seed % n + 1
}

# ---- input ----

function read_company(    i) {
    if ($1 == "person" || $1 == "bot") {
        person[++people] = $2
        full_name[$2] = $3
        team[$2] = $1 == "bot" ? "bot" : $4
    } else if ($1 == "word") {
        choices[$2] = NF - 2
        for (i = 3; i <= NF; i++) choice[$2, i - 2] = $i
    } else if ($1 == "direct") {
        add_conversation("", "direct", $3, $2, $4)
    } else if (NF > 0) {
        add_conversation($2, $3, $4, $5, $1 == "archived" ? 150 : 1)
        topic[conversations] = $6
    }
}

function add_conversation(its_name, its_theme, its_size, members, its_idle_days,    c, p, id, is_staff) {
    c = ++conversations
    kind[c] = $1
    name[c] = its_name
    theme[c] = its_theme
    size[c] = its_size + 0
    idle_days[c] = its_idle_days + 0
    members = " " members " "
    for (p = 1; p <= people; p++) {
        id = person[p]
        is_staff = team[id] != "bot" && team[id] != "guest"
        if (index(members, " " id " ") || index(members, " " team[id] " ") || (members == " all " && is_staff)) {
            is_member[c, id] = 1
            if (is_staff && (team[id] != "left" || $1 == "direct")) speaker[c, ++speakers[c]] = id
        }
    }
}

function read_scenes(    heading, colon) {
    if ($0 == "") {
        scene = 0
    } else if ($0 ~ /^\[/) {
        split(substr($0, 2, length($0) - 2), heading, " ")
        section = (heading[2] == "" ? "" : "#") heading[1]
        section_minutes_ago = heading[2]
    } else if ($0 ~ /^\+ /) {
        emoji[lines] = substr($0, 3)
    } else if ($0 ~ /^& /) {
        file[lines] = substr($0, 3)
    } else if ($0 == "!") {
        is_pinned[lines] = 1
    } else {
        lines++
        if (!scene) {
            scene = scene_of[section, ++scenes[section]] = ++all_scenes
            first_line[scene] = lines
            minutes_ago[scene] = section_minutes_ago
        }
        last_line[scene] = lines
        is_reply[lines] = sub(/^>/, "")
        colon = index($0, ": ")
        author[lines] = substr($0, 1, colon - 1)
        text[lines] = substr($0, colon + 2)
        gsub(/"/, "\\\"", text[lines])
    }
}

# ---- channels and people ----

function record(type, members) {
    print "{\"type\":\"" type "\",\"" type "\":{" members "}}"
}

function pair(key, value) {
    return "\"" key "\":\"" value "\""
}

function append(list, item) {
    return list (list == "" ? "" : ",") item
}

function milliseconds(seconds) {
    return sprintf("%.0f000", seconds)
}

function write_channel(c) {
    record("channel", pair("team", "fernwick") "," pair("name", name[c]) "," pair("display_name", name[c]) "," \
        pair("type", kind[c] == "private" ? "P" : "O") "," pair("header", topic[c]) \
        (kind[c] == "archived" ? ",\"deleted_at\":" milliseconds(now) : ""))
}

function write_person(id,    c, channels) {
    for (c = 1; c <= conversations; c++) {
        if (kind[c] != "direct" && (c, id) in is_member) channels = append(channels, "{" pair("name", name[c]) "}")
    }
    if (team[id] == "bot") record("bot", pair("username", id) "," pair("display_name", full_name[id]))
    record("user", pair("username", id) "," pair("nickname", full_name[id]) "," pair("email", id "@fernwick.example") \
        (team[id] == "left" ? ",\"delete_at\":" milliseconds(now) : "") \
        (team[id] == "guest" ? "," pair("roles", "system_guest") : "") \
        ",\"teams\":[{" pair("name", "fernwick") ",\"channels\":[" channels "]}]")
}

# ---- messages ----

# The start of the nth working day before today.
function working_day(n,    days) {
    for (days = 0; n > 0; n -= ((weekday + 699 - days) % 7 < 5)) days++
    return midnight - days * 86400
}

# Spreads the scenes evenly over the working hours of the conversation's days. A theme's scenes come in shuffled rounds.
function write_history(c,    count, plan, planned, written, order, i, k, days, position, recent) {
    count = scenes[theme[c]]
    while (written < size[c]) {
        if (planned % count == 0) shuffle(order, count)
        k = scene_of[theme[c], order[planned % count + 1]]
        plan[++planned] = k
        written += last_line[k] - first_line[k] + 1
    }
    days = WORKING_DAYS - idle_days[c] + 1
    for (i = 1; i <= planned; i++) {
        position = (planned - i + random(80) / 100) * (i == planned ? 0.5 : days / planned)
        write_scene(c, plan[i], working_day(idle_days[c] + int(position)) + 17 * 3600 - int(position % 1 * 8 * 3600))
    }
    for (i = 1; i <= scenes["#" name[c]]; i++) {
        recent = scene_of["#" name[c], i]
        write_scene(c, recent, now - minutes_ago[recent] * 60)
    }
}

function shuffle(order, count,    i, k) {
    for (i = 1; i <= count; i++) {
        k = random(i)
        order[i] = order[k]
        order[k] = i
    }
}

# Chooses the people and words of one scene.
function cast_scene(c,    order, i, id) {
    split("", cast)
    shuffle(order, speakers[c])
    for (i = 1; i <= 4; i++) {
        id = cast[substr("ABCD", i, 1)] = speaker[c, order[(i - 1) % speakers[c] + 1]]
        cast["@" substr("ABCD", i, 1)] = "@" id
    }
    cast["id"] = 1000 + random(8999)
}

function fill_in(template,    result, key) {
    while (match(template, /[{]@?[A-Za-z]+[}]/)) {
        key = substr(template, RSTART + 1, RLENGTH - 2)
        if (!(key in cast)) cast[key] = choice[key, random(choices[key])]
        result = result substr(template, 1, RSTART - 1) (key ~ /^[A-D]$/ ? full_name[cast[key]] : cast[key])
        template = substr(template, RSTART + RLENGTH)
    }
    return result template
}

function reactions_of(c, line,    names, count, i, n, first, list) {
    count = split(emoji[line], names, " ")
    for (i = 1; i <= count; i++) {
        first = random(speakers[c])
        for (n = random(int(speakers[c] / 6) + 1); n > 0; n--) {
            list = append(list, "{" pair("user", speaker[c, (first + n) % speakers[c] + 1]) "," pair("emoji_name", names[i]) "}")
        }
    }
    return list
}

function message_of(c, line, time) {
    return pair("user", author[line] in cast ? cast[author[line]] : author[line]) "," \
        pair("message", fill_in(text[line])) ",\"create_at\":" milliseconds(time) \
        (line in emoji ? ",\"reactions\":[" reactions_of(c, line) "]" : "") \
        (line in file ? ",\"attachments\":[{" pair("path", "files/" file[line]) "}]" : "") \
        (line in is_pinned ? ",\"is_pinned\":true" : "")
}

function write_scene(c, s, time,    line, post, replies, i, members) {
    cast_scene(c)
    for (line = first_line[s]; line <= last_line[s];) {
        post = message_of(c, line++, time += 20 + random(200))
        for (replies = ""; line <= last_line[s] && is_reply[line]; line++) {
            replies = append(replies, "{" message_of(c, line, time += 20 + random(200)) "}")
        }
        post = post ",\"replies\":[" replies "]"
        if (kind[c] == "direct") {
            for (i = 1; i <= speakers[c]; i++) members = append(i == 1 ? "" : members, "\"" speaker[c, i] "\"")
            record("direct_post", "\"channel_members\":[" members "]," post)
        } else {
            record("post", pair("team", "fernwick") "," pair("channel", name[c]) "," post)
        }
    }
}
