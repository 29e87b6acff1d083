/* The members of a cluster for C++, a part of leasehold.hpp. */
#ifndef LEASEHOLD_MEMBERS_HPP
#define LEASEHOLD_MEMBERS_HPP

#include <leasehold/enums.hpp>

#include <cstddef>
#include <iterator>
#include <memory>
#include <string>
#include <utility>

namespace leasehold
{

/* A Pod. Its texts are valid as long as a copy of its Members. */
struct Member {
    const char *name, *uid;
    const char *address; /* IP address; "": none yet */
    const char *node;    /* "": not scheduled yet */
    int phase;           /* a PodPhase */
    bool ready;
    bool terminating;
};

/* The members at one moment, sorted by name. It never changes, and copies are cheap. */
class Members
{
  public:
    class iterator
    {
      public:
        using iterator_category = std::input_iterator_tag;
        using value_type = Member;
        using difference_type = std::ptrdiff_t;
        using reference = Member;
        struct pointer {
            Member member;
            const Member *operator->() const noexcept { return &member; }
        };

        iterator() = default;
        iterator(const Members *members, std::size_t index) : members_(members), index_(index) {}
        Member operator*() const { return (*members_)[index_]; }
        pointer operator->() const { return { **this }; }
        iterator &operator++()
        {
            index_++;
            return *this;
        }
        iterator operator++(int) { return { members_, index_++ }; }
        bool operator==(const iterator &other) const { return index_ == other.index_; }

      private:
        const Members *members_ = nullptr;
        std::size_t index_ = 0;
    };

    Members() = default;
    explicit Members(leasehold_members *owned) : handle_(owned, leasehold_members_unref) {}

    [[nodiscard]] std::size_t size() const noexcept { return leasehold_members_count(handle()); }
    Member operator[](std::size_t i) const
    {
        const leasehold_members *m = handle();
        return { leasehold_members_name(m, i),       leasehold_members_uid(m, i),   leasehold_members_address(m, i),
                 leasehold_members_node(m, i),       leasehold_members_phase(m, i), leasehold_members_ready(m, i),
                 leasehold_members_terminating(m, i) };
    }
    [[nodiscard]] bool empty() const noexcept { return size() == 0; }
    iterator begin() const { return { this, 0 }; }
    iterator end() const { return { this, size() }; }
    leasehold_members *handle() const noexcept { return handle_.get(); }

  private:
    std::shared_ptr<leasehold_members> handle_;
};

/* Follows the Pods that match the option `selector` as long as a copy of it exists, see leasehold_roster_open(). */
class [[nodiscard]] Roster
{
  public:
    Roster() = default;
    explicit Roster(leasehold_roster *owned) : handle_(owned, leasehold_roster_unref) {}

    /* The members that are known now; none before the server has sent a list. */
    Members members() const
    {
        leasehold_members *members = nullptr;
        leasehold_roster_members(handle(), &members);
        return Members(members);
    }
    leasehold_roster *handle() const noexcept { return handle_.get(); }
    explicit operator bool() const noexcept { return handle_ != nullptr; }

  private:
    std::shared_ptr<leasehold_roster> handle_;
};

} // namespace leasehold

#endif
